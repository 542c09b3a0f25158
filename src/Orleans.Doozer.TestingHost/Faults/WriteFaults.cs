using Orleans.Doozer.Grains;

namespace Orleans.Doozer.TestingHost;

/// <summary>Hides the outcome of chosen writes of one store, from all of their attempts on all nodes.</summary>
internal sealed class WriteFaults
{
    private readonly Lock _lock = new();
    private readonly List<(Glob Glob, bool IsApplied)> _armed = [];
    private readonly Dictionary<(Guid Client, long Sequence), bool> _hit = [];
    private volatile bool _isUsed;

    /// <summary>Gets the reply that replaces the real one.</summary>
    public static WriteReply Unknown { get; } = new(
        DoozerErrorCode.OutcomeUnknown, "the write may or may not have happened, because the test hid its outcome", default, 0);

    public bool IsUsed => _isUsed;

    public void Arm(Glob glob, bool isApplied)
    {
        lock (_lock)
        {
            _armed.Add((glob, isApplied));
            _isUsed = true;
        }
    }

    /// <summary>Determines whether a fault hits a write. The first write that matches a fault uses it up.</summary>
    public bool Hits(WriteRequest request, out bool isApplied)
    {
        var id = (request.Id.Client, request.Id.Sequence);
        var writes = request.Transaction.Then.Concat(request.Transaction.Else);
        lock (_lock)
        {
            var index = _armed.FindIndex(fault => writes.Any(write => fault.Glob.IsMatch(write.Path)));
            if (index >= 0 && _hit.TryAdd(id, _armed[index].IsApplied))
            {
                _armed.RemoveAt(index);
            }

            return _hit.TryGetValue(id, out isApplied);
        }
    }

    public async Task<WriteReply> SendAsync(WriteRequest request, Func<Task<WriteReply>> send)
    {
        if (!IsUsed || !Hits(request, out var isApplied))
        {
            return await send();
        }

        if (!isApplied)
        {
            return Unknown;
        }

        // The client must retry a write that the log has not decided, or it might never be applied.
        var reply = await send();
        return reply.Error is DoozerErrorCode.Unavailable or DoozerErrorCode.OutcomeUnknown ? reply : Unknown;
    }
}
