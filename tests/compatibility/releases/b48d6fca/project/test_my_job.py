"""No single fault shows a bug in MyJob."""

from my_job import MyJob


def test_each_fault():
    MyJob().check_faults().assert_holds()
