using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Tests.Replication;

public sealed class StepperTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly Stepper<Action> _stepper;
    private readonly List<int> _stepSizes = [];
    private int _inputsPerStep = int.MaxValue;
    private Task _beforeStep = Task.CompletedTask;

    public StepperTests() => _stepper = new(StepAsync);

    [Fact]
    public void Post_Idle_StepsOnTheCallersThreadBeforeItReturns()
    {
        StartAndWaitUntilIdle();
        var thread = 0;

        _stepper.Post(() => thread = Environment.CurrentManagedThreadId);

        Assert.Equal(Environment.CurrentManagedThreadId, thread);
    }

    [Fact]
    public async Task Post_FromAnotherScheduler_StepsInThatTurnWithoutItsContext()
    {
        StartAndWaitUntilIdle();
        var scheduler = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        await Task.Factory.StartNew(Turn, CancellationToken.None, TaskCreationOptions.None, scheduler);

        void Turn()
        {
            var synchronization = new SynchronizationContext();
            SynchronizationContext.SetSynchronizationContext(synchronization);
            RequestContext.Set("tenant", "a");
            (int, TaskScheduler, SynchronizationContext?, object?)? seen = null;

            _stepper.Post(() => seen = Observe());

            Assert.Equal((Environment.CurrentManagedThreadId, TaskScheduler.Default, null, null), seen);
            Assert.Equal((Environment.CurrentManagedThreadId, scheduler, synchronization, "a"), Observe());
        }

        static (int, TaskScheduler, SynchronizationContext?, object?) Observe() => (
            Environment.CurrentManagedThreadId,
            TaskScheduler.Current,
            SynchronizationContext.Current,
            RequestContext.Get("tenant"));
    }

    [Fact]
    public void Post_SeveralInputs_ShareAStep()
    {
        StartAndWaitUntilIdle();

        _stepper.Post(Nothing, Nothing, Nothing);

        Assert.Equal([3], _stepSizes);
    }

    [Fact]
    public async Task Post_WhileAStepIsSuspended_WaitsAndSharesThatStep()
    {
        StartAndWaitUntilIdle();
        var check = new TaskCompletionSource();
        _beforeStep = check.Task;

        _stepper.Post(Nothing);
        _stepper.Post(Nothing);
        _stepper.Schedule(Nothing);
        Assert.Empty(_stepSizes);
        check.SetResult();

        await CloseAsync();
        Assert.Equal([3], _stepSizes);
    }

    [Fact]
    public void Post_FromAStep_DoesNotReenterIt()
    {
        StartAndWaitUntilIdle();
        var order = new List<string>();

        _stepper.Post(() =>
        {
            _stepper.Post(() => order.Add("inner"));
            order.Add("outer");
        });

        Assert.Equal(["outer", "inner"], order);
    }

    [Fact]
    public async Task Post_MoreWorkRemains_ReturnsAfterOneStep()
    {
        StartAndWaitUntilIdle();
        _inputsPerStep = 1;
        using var returned = new ManualResetEventSlim();
        var secondStepWaited = false;

        _stepper.Post(Nothing, () => secondStepWaited = returned.Wait(Timeout));
        returned.Set();

        await CloseAsync();
        Assert.True(secondStepWaited);
    }

    [Fact]
    public async Task Schedule_Idle_DoesNotStepOnTheCallersThread()
    {
        StartAndWaitUntilIdle();
        using var returned = new ManualResetEventSlim();
        var stepWaited = false;

        _stepper.Schedule(() => stepWaited = returned.Wait(Timeout));
        returned.Set();

        await CloseAsync();
        Assert.True(stepWaited);
    }

    /// <summary>
    /// Each caller waits for its input before it delivers the next, so a lost wake-up leaves one of them waiting.
    /// </summary>
    [Fact]
    public async Task Post_ConcurrentCallers_StepOneAtATimeAndLoseNoInput()
    {
        const int Callers = 4, Inputs = 2_000;
        _inputsPerStep = 2;
        var (running, overlaps, taken) = (0, 0, 0);
        _stepper.Start();

        await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Task.Run(CallAsync))).WaitAsync(Timeout);

        Assert.Equal((0, Callers * Inputs), (overlaps, taken));

        async Task CallAsync()
        {
            for (var i = 0; i < Inputs; i++)
            {
                var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                Assert.True(i % 3 == 0 ? _stepper.Schedule(() => Take(done)) : _stepper.Post(() => Take(done)));
                await done.Task;
            }
        }

        void Take(TaskCompletionSource done)
        {
            Interlocked.Add(ref overlaps, Interlocked.Increment(ref running) - 1);
            taken++;
            Thread.SpinWait(20);
            Interlocked.Decrement(ref running);
            done.SetResult();
        }
    }

    [Fact]
    public async Task Close_InputsAreQueued_StepsThemAndRejectsLaterOnes()
    {
        _stepper.Post(Nothing, Nothing);
        Assert.Empty(_stepSizes);

        await CloseAsync();

        Assert.False(_stepper.Post(Nothing));
        Assert.False(_stepper.Schedule(Nothing));
        Assert.Equal([2], _stepSizes);
    }

    [Fact]
    public async Task Post_TheStepThrows_FailsTheStepperInsteadOfTheCaller()
    {
        StartAndWaitUntilIdle();

        _stepper.Post(() => throw new InvalidOperationException());

        await Assert.ThrowsAsync<InvalidOperationException>(() => _stepper.Completion);
        Assert.False(_stepper.Post(Nothing));
    }

    private static void Nothing()
    {
    }

    private async Task StepAsync()
    {
        await _beforeStep;
        var taken = 0;
        for (; taken < _inputsPerStep && _stepper.TryTake(out var input); taken++)
        {
            input();
        }

        _stepSizes.Add(taken);
    }

    // The first step runs on the thread pool. The stepper is idle once a step has run on this thread.
    private void StartAndWaitUntilIdle()
    {
        _stepper.Start();
        Assert.True(SpinWait.SpinUntil(StepsOnThisThread, Timeout));
        _stepSizes.Clear();

        bool StepsOnThisThread()
        {
            var thread = 0;
            _stepper.Post(() => thread = Environment.CurrentManagedThreadId);
            return thread == Environment.CurrentManagedThreadId;
        }
    }

    private Task CloseAsync()
    {
        _stepper.Close();
        return _stepper.Completion.WaitAsync(Timeout);
    }
}
