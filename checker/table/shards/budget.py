"""Divides the memory limit of a sharded search among its buffers."""

from splitbrain.host.memory import resident

#: The number of shards on disk, each of which is an open file.
MIN_SHARDS = 16
MAX_SHARDS = 128
SHARDS_PER_THREAD = 8
#: Successors per task. On disk a task should fit the processor's cache; on a cluster it must outweigh
#: the cost of remote calls.
MIN_TASK = 1 << 12
DISK_TASK = 1 << 18
CLUSTER_TASK = 1 << 20
#: Bytes of the limit for each successor in a chunk of the in-memory search.
BYTES_PER_CHUNK_SLOT = 2048


class MemoryBudget:
    """Sizes are in bytes unless they count successors. words: the width of a row."""

    def __init__(self, limit: int, threads: int) -> None:
        """Create it once the kernels are loaded, because their linker takes much memory."""
        self.limit = limit
        self.shards = min(max(MIN_SHARDS, SHARDS_PER_THREAD * threads), MAX_SHARDS)
        self._threads = threads
        #: The memory that was free before the search had any states.
        self._initial = self.free

    @property
    def free(self) -> int:
        """The memory below the limit that is not in use."""
        return max(self.limit - resident(), 0)

    def is_exhausted(self, stored: int) -> bool:
        """Whether states of this size must leave memory. A change of layout copies all of them."""
        return self.free < stored + self._initial // 4

    def task_size(self, words: int, most: int) -> int:
        """The successors per task that keep the buffers of all threads within a quarter of memory."""
        per_successor = 96 + 48 * words
        return max(MIN_TASK, min(self._initial // (4 * self._threads * per_successor), most))

    def round_size(self, words: int, task_size: int) -> int:
        """The candidates per round on disk that fit into half of the free memory.

        All have a flag and a share of their batch's handles; those of one shard per thread also have a
        key, a share of the Bloom filter and hash table slots.
        """
        handles = 4096 * self.shards / task_size
        per_candidate = 1 + handles + (4 + 32 * words) * self._threads / self.shards
        return int(self.free / 2 / per_candidate)
