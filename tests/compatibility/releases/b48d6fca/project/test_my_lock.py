"""No single fault shows a bug in MyLock."""

from my_lock import MyLock


def test_each_fault():
    MyLock().check_faults().assert_holds()
