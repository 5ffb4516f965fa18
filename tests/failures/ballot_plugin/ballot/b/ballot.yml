members: [u, v, w]
