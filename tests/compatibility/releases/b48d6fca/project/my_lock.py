"""MyLock: a job that runs on one machine at a time. Replace the body of main with your lock.

pip install 'splitbrain[locks]'
splitbrain check my_lock.py
"""

import time

from splitbrain import Contenders
from splitbrain.stores import Redis

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end"


class MyLock(Contenders):
    stores = {"redis": Redis()}

    def main(self, node):
        r = node.redis(socket_timeout=1)
        while not r.set("job", node.name, nx=True, ex=4):
            time.sleep(1)
        # In this block the process relies on being the only one. The sleep stands for the work.
        with node.holding():
            time.sleep(2)
        r.eval(RELEASE, 1, "job", node.name)
