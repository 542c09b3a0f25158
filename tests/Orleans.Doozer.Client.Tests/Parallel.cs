// Most of these tests wait for a socket or a timer, so more of them run at once than there are cores.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
