// Most of these tests wait for a socket, a timeout or a process, so more of them run in parallel than there are cores.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
