using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// Counts a connection's requests from their arrival until their responses are sent. The first few are always admitted; further
/// ones borrow memory that all connections share. Only the reading loop may wait.
/// </summary>
internal sealed class RequestWindow(MemoryAccount shared)
{
    public const int FreeRequests = 16;
    private readonly Lock _lock = new();
    private TaskCompletionSource? _left;
    private int _count;
    private bool _isClosed;

    /// <summary>Admits a request and returns null, or returns a task after which another attempt may succeed.</summary>
    public Task? TryEnter()
    {
        lock (_lock)
        {
            if (TryAdd())
            {
                return null;
            }

            _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _left.Task;
        }
    }

    /// <summary>Admits a request or a pushed response if there is room now.</summary>
    public bool TryAdd()
    {
        lock (_lock)
        {
            if (_isClosed || (_count >= FreeRequests && !shared.TryReserve(TransferBudget.SmallBytes)))
            {
                return false;
            }

            _count++;
            return true;
        }
    }

    /// <summary>Counts a request that returns from waiting for a change, during which the watches' share covered it.</summary>
    public void Reenter() => Add(1);

    public void Leave(int count) => Add(-count);

    /// <summary>Returns the borrowed memory after the reading loop has ended.</summary>
    public void Close()
    {
        lock (_lock)
        {
            Add(-_count);
            _isClosed = true;
        }
    }

    private static long BorrowedBy(int count) => Math.Max(0L, count - FreeRequests) * TransferBudget.SmallBytes;

    private void Add(int count)
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                return;
            }

            shared.Add(BorrowedBy(_count + count) - BorrowedBy(_count));
            _count += count;
            _left?.SetResult();
            _left = null;
        }
    }
}
