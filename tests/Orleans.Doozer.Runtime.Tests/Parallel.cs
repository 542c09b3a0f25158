// Most of these tests wait for a disk, an election or silo startup, so more of them run at once than there are cores.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
