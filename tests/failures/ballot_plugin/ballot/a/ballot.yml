members: [x, y, z]
sync: off
