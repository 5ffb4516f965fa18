"""MyJob: a job that runs on one machine at a time. Replace the body of main with your lock.

sudo apt install postgresql
pip install 'splitbrain[locks]' 'psycopg[binary]'
splitbrain check my_job.py
"""

import time

import psycopg

from splitbrain import Contenders
from splitbrain.stores import Postgres


class MyJob(Contenders):
    # If your lock needs tables, write Postgres("CREATE TABLE ...").
    stores = {"db": Postgres()}

    def main(self, node):
        # Every address leads to a private server. The lock ends with this connection.
        with psycopg.connect("postgresql://app@db.invalid/app", autocommit=True) as connection:
            connection.execute("SELECT pg_advisory_lock(hashtext('job'))")
            # In this block the process relies on being the only one. The sleep stands for the work.
            with node.holding():
                time.sleep(2)
