using Orleans.Doozer.Testing;
using Xunit.Abstractions;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Crashes a node at steps of a small, fixed schedule, keeping each prefix of its unsynced writes. All simulator checks run, and
/// the cluster must recover. `--crashes` covers every step.
/// </summary>
[Trait(Tier.Name, Tier.Ci)]
public class CrashEveryStepTests(ITestOutputHelper output)
{
    private static readonly string[] Required =
    [
        "appended", "synced", "sent", "answered", "truncated", "snapshot to be saved", "snapshot saved", "snapshot asked for", "chunk sent",
        "chunk received", "install to be saved", "install saved", "installed", "started",
    ];

    private readonly CrashSweep _sweep = new(every: 11);

    [Fact]
    public void Schedule_WithoutACrash_HasEveryKindOfStep()
    {
        var (points, _, failure) = CrashSchedule.Run();

        Assert.Null(failure);
        output.WriteLine(string.Join(", ", points.CountBy(point => point.Step).Select(step => $"{step.Key} {step.Value}")));
        Assert.Equal([0, 3], points.Where(point => point.Step == "installed").Select(point => point.Node).Distinct().Order());
        Assert.All(Required, step => Assert.Contains(points, point => point.Step == step));
    }

    /// <summary>The node is down either too briefly to be noticed, or long enough for an election and log truncation.</summary>
    [Theory]
    [InlineData(4)]
    [InlineData(900)]
    public void Node_CrashedAtAStep_RecoversWithoutLoss(int downMs) => Assert.InRange(_sweep.CrashOnce(downMs), 100, 2_000);

    /// <summary>The node crashes at a step of a transfer or install, and once more at each of its next steps.</summary>
    [Fact]
    public void Node_CrashedTwiceDuringInstall_RecoversWithoutLoss() => Assert.InRange(_sweep.CrashTwice(), 20, 2_000);

    /// <summary>The schedule's built-in crash does not catch these two bugs.</summary>
    [Theory]
    [InlineData(nameof(InjectedBug.BallotReusedAtRestart))]
    [InlineData(nameof(InjectedBug.AcceptedIsDecidedAtRestart))]
    public void InjectedBug_InCrashRecovery_IsCaughtAtSomeStep(string name)
    {
        var bug = Enum.Parse<InjectedBug>(name);
        var points = CrashSchedule.Run(bug: bug);
        Assert.Null(points.Failure);
        Assert.Contains(
            points.Points,
            point => CrashSchedule.Run(new PlannedCrash(point.Number, 0, 4_000), bug: bug).Failure is not null);
    }
}
