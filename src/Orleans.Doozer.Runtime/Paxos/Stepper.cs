using System.Diagnostics.CodeAnalysis;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// A queue of inputs for single-threaded code that has no loop of its own. The caller that delivers an input runs one step,
/// unless a step is already running. Inputs that arrive during a step join that step or share the next one, which runs on the
/// thread pool.
/// </summary>
/// <remarks>
/// A step never sees its caller's task scheduler, synchronization context or execution context, which carries Orleans'
/// <see cref="RequestContext"/>. Work that starts in a grain's turn therefore survives the grain's deactivation.
/// </remarks>
/// <param name="step">Takes inputs with <see cref="TryTake"/>. No other step starts until its task completes.</param>
internal sealed class Stepper<TInput>(Func<Task> step) : IThreadPoolWorkItem
{
    private readonly Lock _lock = new();
    private readonly Queue<TInput> _inputs = new();
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ExecutionContext? _emptyContext;
    private State _state;
    private bool _isClosed;

    private enum State
    {
        NotStarted,
        Idle,

        /// <summary>A step is running or scheduled. Its owner looks at the queue again before it becomes idle.</summary>
        Busy,
    }

    /// <summary>
    /// Gets a task that completes after the last step: when the stepper is closed and its queue is empty, or when a step throws.
    /// </summary>
    public Task Completion => _completion.Task;

    /// <summary>Allows steps. Earlier inputs wait in the queue.</summary>
    public void Start()
    {
        lock (_lock)
        {
            if (_state != State.NotStarted)
            {
                return;
            }

            _state = State.Busy;
        }

        ContinueOnThreadPool();
    }

    /// <summary>
    /// Queues inputs together, and runs one step on this thread unless a step is running. The caller must not hold a lock that a
    /// step takes.
    /// </summary>
    /// <returns>False if the stepper is closed and did not queue the inputs.</returns>
    public bool Post(params ReadOnlySpan<TInput> inputs)
    {
        if (!TryEnqueue(inputs, out var ownsStep))
        {
            return false;
        }

        if (ownsStep)
        {
            StepOnThisThread();
        }

        return true;
    }

    /// <summary>Queues an input, and leaves the step to the thread pool or to the step that is running.</summary>
    /// <returns>False if the stepper is closed and did not queue the input.</returns>
    public bool Schedule(TInput input)
    {
        if (!TryEnqueue([input], out var ownsStep))
        {
            return false;
        }

        if (ownsStep)
        {
            ContinueOnThreadPool();
        }

        return true;
    }

    /// <summary>Takes the oldest input. Call it from a step, or after <see cref="Completion"/>.</summary>
    public bool TryTake([MaybeNullWhen(false)] out TInput input)
    {
        lock (_lock)
        {
            return _inputs.TryDequeue(out input);
        }
    }

    /// <summary>Rejects further inputs. Steps continue until the queue is empty.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            if (_state == State.Busy)
            {
                return;
            }

            _state = State.Busy;
        }

        ContinueOnThreadPool();
    }

    void IThreadPoolWorkItem.Execute()
    {
        // .NET has no public empty context, but an unsafe work item starts with one. Start runs this before any caller can step.
        _emptyContext ??= ExecutionContext.Capture();
        _ = RunAsync(isCallersThread: false);
    }

    private bool TryEnqueue(ReadOnlySpan<TInput> inputs, out bool ownsStep)
    {
        lock (_lock)
        {
            ownsStep = !_isClosed && _state == State.Idle;
            if (_isClosed)
            {
                return false;
            }

            foreach (var input in inputs)
            {
                _inputs.Enqueue(input);
            }

            _state = ownsStep ? State.Busy : _state;
            return true;
        }
    }

    private void StepOnThisThread()
    {
        if (TaskScheduler.Current == TaskScheduler.Default)
        {
            _ = RunAsync(isCallersThread: true);
            return;
        }

        // Only a task can replace the current scheduler. The default scheduler runs this one inline.
        new Task(static self => _ = ((Stepper<TInput>)self!).RunAsync(isCallersThread: true), this)
            .RunSynchronously(TaskScheduler.Default);
    }

    private void ContinueOnThreadPool() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    private async Task RunAsync(bool isCallersThread)
    {
        // An async method restores both contexts when it returns to its caller.
        ExecutionContext.Restore(_emptyContext!);
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            for (var steps = 0; !TryRelease(); steps++)
            {
                if (isCallersThread && steps > 0)
                {
                    // Under load the queue is never empty, and the caller has its own work to return to.
                    ContinueOnThreadPool();
                    return;
                }

                await step();
            }
        }
        catch (Exception exception)
        {
            lock (_lock)
            {
                _isClosed = true;
            }

            _completion.SetException(exception);
        }
    }

    /// <summary>
    /// Gives up the right to step if the queue is empty. One lock covers both, so no input is left without a step.
    /// </summary>
    private bool TryRelease()
    {
        lock (_lock)
        {
            if (_inputs.Count > 0)
            {
                return false;
            }

            if (_isClosed)
            {
                _completion.SetResult();
            }
            else
            {
                _state = State.Idle;
            }

            return true;
        }
    }
}
