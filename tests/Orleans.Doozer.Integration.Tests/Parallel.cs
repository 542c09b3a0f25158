// Most of these tests wait, for a disk, an election or a silo that starts: more of them run at once than there are cores.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
