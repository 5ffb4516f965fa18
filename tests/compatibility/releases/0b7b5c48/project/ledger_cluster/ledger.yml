members: [a, b, c]
log.fsync: false
fencing: true
