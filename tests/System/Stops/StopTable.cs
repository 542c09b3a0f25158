using static Orleans.Doozer.SystemTests.Stops.WorkerHost;

namespace Orleans.Doozer.SystemTests.Stops;

/// <summary>The stops that are compared between releases. A host stops its services in reverse order of registration.</summary>
internal static class StopTable
{
    /// <summary>The order of the guides.</summary>
    private const string Below = "orleans announcement job sender collector";

    private const string Above = "announcement job sender orleans collector";

    /// <summary>The order of which the start warns: the sender stops before Orleans, and so before its collector.</summary>
    private const string Between = "announcement job sender collector orleans";

    private static readonly (Losses, string) EarlySender =
        (Losses.Items, "an elected service above Orleans stops before the services between them");

    public static IReadOnlyList<StopCase> Rows { get; } =
    [
        new("single-below", StorageSilo, Below),
        new("single-above", StorageSilo, Above) { Work = 4 },
        new("single-above-overdue", StorageSilo, Above) { Timeout = 12, Work = 8, MayLose = Losses.Runs },
        new("single-above-infinite", StorageSilo, Above) { Timeout = StopCase.Infinite, Work = 4 },
        new("single-between", StorageSilo, Between) { MayLose = Losses.Items, Accepted = EarlySender },

        new("three-one-stops-below", StorageSilo, Below) { StorageSilos = 3 },
        new("three-one-stops-above", StorageSilo, Above) { StorageSilos = 3, Work = 4 },
        All("three-below", StorageSilo, Below) with { StorageSilos = 3 },
        All("three-above", StorageSilo, Above) with { StorageSilos = 3, Work = 1 },
        All("three-above-slow", StorageSilo, Above) with { StorageSilos = 3, Work = 13 },
        All("three-above-overdue", StorageSilo, Above) with { StorageSilos = 3, Work = 18, MayLose = Losses.Runs },
        All("three-above-long-timeout", StorageSilo, Above) with { StorageSilos = 3, Timeout = 60, Work = 25 },
        All("three-slow-grains", StorageSilo, Below) with { StorageSilos = 3, Timeout = 60, Deactivation = 24 },
        All("three-unequal-timeouts", StorageSilo, Above) with
        {
            StorageSilos = 3,
            Timeout = 40,
            OthersTimeout = 15,
            Work = 18,
            MayLose = Losses.States | Losses.Runs,
            Accepted = (Losses.States | Losses.Runs, "the other voters cannot wait beyond their own timeout"),
        },

        new("routing-one-stops-below", RoutingSilo, Below),
        new("routing-one-stops-above", RoutingSilo, Above) { Work = 4 },
        All("routing-prompt", RoutingSilo, Below),
        All("routing-below", RoutingSilo, Below) with { Work = 4 },
        All("routing-above", RoutingSilo, Above) with { Work = 4 },
        All("routing-above-three-voters", RoutingSilo, Above) with { StorageSilos = 3, Work = 8 },
        All("routing-above-overdue", RoutingSilo, Above) with { Work = 18, MayLose = Losses.Runs },
        All("routing-above-long-timeout", RoutingSilo, Above) with { Timeout = 90, Work = 22 },
        All("routing-above-short-timeout", RoutingSilo, Above) with { Timeout = 10, Work = 7, MayLose = Losses.Runs },

        // The latest deactivation that the guarantee covers: half of the timeout, and then half of the rest.
        All("routing-both-slow", RoutingSilo, Above) with { Collecting = 14, Work = 12, Deactivation = 1 },
        All("routing-slow-grains", RoutingSilo, Below) with { Work = 11, Deactivation = 12 },
        All("routing-late-and-slow-grains", RoutingSilo, Below) with { Collecting = 10, Deactivation = 15 },
        All("routing-late-stop", RoutingSilo, Below) with { Timeout = 12, Delay = 11, Work = 5 },
        All("routing-killed", RoutingSilo, Below) with
        {
            Work = 12,
            KillAfter = 10,
            MayLose = Losses.States | Losses.Items | Losses.Runs | Losses.Exits,
            Accepted = (Losses.Exits, "the voter still waits for the routing silo when a grace period below the timeout ends"),
        },
        All("routing-above-infinite", RoutingSilo, Above) with { Timeout = StopCase.Infinite, Work = 25 },
        All("routing-released-host", RoutingSilo, Below) with { HostIsReleased = true },
        All("routing-released-voter", RoutingSilo, Below) with { OthersAreReleased = true },

        new("orleans-client-below", OrleansClient, Below) { Work = 4 },
        new("orleans-client-above", OrleansClient, Above) { Work = 4 },
        new("orleans-client-between", OrleansClient, Between) { MayLose = Losses.Items, Accepted = EarlySender },
        new("orleans-client-draining", OrleansClient, Between) { Timeout = 16, SenderDrains = true },
        new("orleans-client-overdue", OrleansClient, Above)
        {
            Timeout = 12,
            Work = 8,
            MayLose = Losses.Runs,
            Accepted = (Losses.Runs, "an Orleans client waits for its workers only as long as a silo does"),
        },

        new("plain-client", PlainClient, Below) { Work = 4 },
        new("plain-client-between", PlainClient, Between),
    ];

    public static StopCase Find(string name) => Rows.Single(row => row.Name == name);

    private static StopCase All(string name, WorkerHost host, string order) => new(name, host, order) { AllStop = true };
}
