"""Each task goes to exactly one thread, on the host that has its states if possible."""

from splitbrain.table.shards.coordinator import deal
from splitbrain.table.shards.pages import Page, PageLog, even_size


def task(*shares):
    return [Page(count, 0, None, None, host=host) for host, count in shares]


def test_tasks_go_to_the_host_with_most_of_their_states():
    first, second, third = task((0, 2), (1, 9)), task((0, 5)), task((1, 3))
    assert deal([first, second, third], [2, 2]) == [[second, None], [first, third]]


def test_the_smaller_task_leaves_a_busy_host():
    small, large = task((1, 2)), task((1, 9))
    assert deal([small, large], [1, 1]) == [[small], [large]]


def test_pages_of_a_lost_host_are_dealt_too():
    orphan = task((2, 5))
    assert deal([orphan], [1, 1]) == [[orphan], [None]]


def test_a_task_takes_a_whole_page_unless_that_is_much_too_large():
    log = PageLog()
    log.extend(task((0, 14), (0, 4), (1, 5), (1, 31)))
    groups = [[page.count for page in group] for group in log.groups(0, log.size, 10)]
    assert groups == [[14], [4, 5], [10], [10], [11]]


def test_pages_are_equal_and_near_the_size_of_a_task():
    assert [even_size(count, 10) for count in (0, 3, 14, 16, 31)] == [1, 3, 14, 8, 11]
