// Most of these tests wait for a socket, a disk or a timer, so more of them run at once than there are cores.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
