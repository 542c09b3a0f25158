namespace Orleans.Doozer.Migration.Tests.Passes;

/// <summary>Copies between two databases in memory. The source starts with a stopped silo, a cart and a reminder.</summary>
public abstract class PassTest
{
    protected PassTest() => Use(KeyFormat.Redis);

    private protected MemoryDatabase Source { get; private set; } = null!;

    private protected MemoryDatabase Target { get; private set; } = null!;

    protected bool Overwrite { get; set; }

    protected bool RequireFinishedSource { get; set; }

    protected bool AcceptSource { get; set; }

    protected bool SkipReminders { get; set; }

    protected bool EmptyReminders { get; set; }

    protected Func<AmbiguousRecord, GrainId?>? Identify { get; set; }

    protected Action<ProviderCopy>? Configure { get; set; }

    protected TextWriter Progress { get; set; } = TextWriter.Null;

    protected static void AssertWarns(CopyReport report, params string[] subjects) =>
        Assert.True(report.Warnings is [var only] && subjects.All(only.Contains), report.ToString());

    /// <summary>Returns a hook for <see cref="MemoryDatabase.BeforeCall"/> that acts on the calls with a prefix.</summary>
    protected static Action<string> On(string prefix, Action action) => call =>
    {
        if (call.StartsWith(prefix, StringComparison.Ordinal))
        {
            action();
        }
    };

    /// <summary>Replaces both databases.</summary>
    protected void Use(KeyFormat source, KeyFormat target = KeyFormat.Redis)
    {
        Source = new(source);
        Source.Membership.Add(SiloStatus.Dead);
        Source.Put("cart/ann");
        Source.Reminders.Put("tick");
        Target = new(target);
    }

    /// <summary>Lists a running silo in the source, so that a rehearsal has no warning of its own.</summary>
    protected void StartSourceSilo() => Source.Membership.Add(SiloStatus.Active);

    protected Task<CopyReport> RehearseAsync() => CreateCopy().RehearseAsync();

    protected Task<CopyReport> FinishAsync() => CreateCopy().FinishAsync();

    /// <summary>Runs a last pass, and requires that the target has exactly the source's states, with their real IDs.</summary>
    protected async Task<CopyReport> AssertMovesAsync()
    {
        var report = await FinishAsync().SucceedsAsync();
        Assert.Equal(Source.States, Target.States);
        return report;
    }

    /// <summary>Requires that a last pass fails with a kind of problem, or that it moves without a warning.</summary>
    protected async Task AssertFailsIfAsync(bool fails, CopyProblemKind kind, params string[] texts)
    {
        if (fails)
        {
            await FinishAsync().FailsAsync(kind, texts);
            return;
        }

        Assert.Empty((await AssertMovesAsync()).Warnings);
    }

    /// <summary>Runs an action when the next pass begins a step.</summary>
    protected void When(string step, Action action) => Progress = new ProgressHook(step, action);

    protected ProviderCopy CreateCopy(CopySide? source = null, CopySide? target = null, string serviceId = MemoryDatabase.Service)
    {
        var copy = new ProviderCopy(serviceId, source ?? Source.CreateSide(), target ?? Target.CreateSide())
        {
            AcceptSource = AcceptSource,
            EmptyReminders = EmptyReminders,
            EmptyStorages = { "named", "PubSubStore" },
            Identify = Identify,
            Overwrite = Overwrite,
            Parallelism = 1,
            Progress = Progress,
            RequireFinishedSource = RequireFinishedSource,
            SkipReminders = SkipReminders,
        };
        Configure?.Invoke(copy);
        return copy;
    }
}
