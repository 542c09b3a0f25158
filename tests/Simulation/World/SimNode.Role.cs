namespace Orleans.Doozer.Simulation;

/// <content>The properties that decide whether the node may get a vote.</content>
internal sealed partial class SimNode
{
    private bool _isReplaced;

    /// <summary>Gets whether the node is gone when its process exits. A restart creates a new node at its address.</summary>
    public bool IsInMemory { get; init; }

    public bool IsStandby { get; init; }

    public required string Address { get; init; }

    /// <summary>Gets or sets whether this process has begun a graceful stop.</summary>
    public bool IsStopping { get; set; }

    public void Restart()
    {
        if (!IsUp && !Gone)
        {
            Disk.Full = false;
            Start();
            if (IsUp)
            {
                Transfers.Join();
            }
        }
        else if (Gone && IsInMemory && !_isReplaced && !_world.Network.Calm && _world.Nodes.Count <= World.MaxNodes)
        {
            _isReplaced = true;
            _world.AddSpare(isInMemory: true, address: Address);
        }
    }
}
