namespace Orleans.Doozer.Client.Tests.Jobs;

/// <summary>
/// Simulates several processes with the same jobs in virtual time. <see cref="ModelJournal"/> checks the results.
/// </summary>
public sealed class JobModelTests
{
    private static readonly DateTimeOffset Noon = new(2026, 6, 1, 12, 0, 3, TimeSpan.Zero);

    /// <summary>
    /// Processes crash, pause and restart, sometimes with another application version, and the cluster has outages.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Runs_UnderProcessFaults_CoverEachDueTimeOnce(bool isOverNights)
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            try
            {
                Run(seed, isOverNights);
            }
            catch (Exception exception)
            {
                throw new InvalidOperationException($"seed {seed}: {exception.Message}", exception);
            }
        }
    }

    [Fact]
    public void Runs_WithThreeHealthyProcesses_AreSpreadOverAll()
    {
        var (world, store, journal) = NewWorld(1, Noon, isKind: true);
        var processes = Start(3, world, store, journal, new() { ["a"] = Calendar.EachTenSeconds }, _ => TimeSpan.FromMilliseconds(100));

        world.RunUntil(Noon.AddMinutes(50));

        journal.Check("a", Noon.AddMinutes(49));
        Assert.All(processes, process => Assert.InRange(process.Runs, 60, 160));
        Assert.InRange(store.Refused, 0, 30);
    }

    [Fact]
    public void Runs_OfAThousandJobsAtMidnight_SeldomCollide()
    {
        var (world, store, journal) = NewWorld(1, Noon, isKind: true);
        var plans = Enumerable.Range(0, 1000).ToDictionary(i => $"job-{i}", _ => Calendar.AtFour);
        var processes = Start(3, world, store, journal, plans, _ => TimeSpan.FromMilliseconds(50));

        world.RunUntil(Noon.AddDays(1));

        Assert.Equal(1000, journal.Runs);
        Assert.All(processes, process => Assert.InRange(process.Runs, 200, 500));
        Assert.InRange(store.Refused, 0, 100);
    }

    private static int Seeds => int.TryParse(Environment.GetEnvironmentVariable("DOOZER_SEEDS"), out var seeds) ? seeds : 20;

    private static void Run(int seed, bool isOverNights)
    {
        // Start shortly before a daylight saving time transition.
        var start = !isOverNights ? Noon : new DateTimeOffset(2026, seed % 2 == 0 ? 3 : 10, seed % 2 == 0 ? 26 : 22, 12, 0, 0, TimeSpan.Zero);
        var (unit, length) = isOverNights ? (TimeSpan.FromHours(3), TimeSpan.FromDays(6)) : (TimeSpan.FromSeconds(20), TimeSpan.FromMinutes(15));
        var (world, store, journal) = NewWorld(seed, start, isKind: false);
        JobPlan[] versions = isOverNights ? [Calendar.AtHalfPastTwo, Calendar.AtFour] : [Calendar.EachTenSeconds, Calendar.EachMinute];
        var processes = new ModelProcess[3];
        for (var i = 0; i < processes.Length; i++)
        {
            Restart(i);
        }

        store.Changed = () => Array.ForEach(processes, process => process.ScheduleDelivery());
        for (var next = start + world.Draw(unit); next < start + length; next += world.Draw(unit * 2))
        {
            world.At(next, Disturb);
        }

        // The simulation finishes with a fault-free period.
        world.RunUntil(start + length + (unit * 8) + TimeSpan.FromMinutes(5));
        journal.Check("a", start + length + (unit * 8));
        journal.Check("b", start + length + (unit * 8));

        void Restart(int i) => processes[i] = new(
            world, store, journal, new Dictionary<string, JobPlan> { ["a"] = versions[0], ["b"] = versions[world.Random.Next(2)] }, _ => world.Draw(TimeSpan.FromSeconds(20)));

        void Disturb()
        {
            var i = world.Random.Next(processes.Length);
            switch (world.Random.Next(5))
            {
                case 0:
                    store.BeginOutage(world.Draw(unit));
                    break;
                case 1 or 2 when processes[i].IsAlive:
                    processes[i].Kill();
                    world.After(world.Draw(unit * 2), () => Restart(i));
                    break;
                default:
                    processes[i].Freeze(world.Draw(unit * 2));
                    break;
            }
        }
    }

    private static (ModelWorld World, ModelStore Store, ModelJournal Journal) NewWorld(int seed, DateTimeOffset start, bool isKind)
    {
        var world = new ModelWorld(seed, start);
        var store = new ModelStore(world) { LosesAnswers = !isKind };
        return (world, store, new(world, store));
    }

    private static ModelProcess[] Start(
        int count, ModelWorld world, ModelStore store, ModelJournal journal, Dictionary<string, JobPlan> plans, Func<string, TimeSpan> work)
    {
        var processes = Enumerable.Range(0, count).Select(_ => new ModelProcess(world, store, journal, plans, work)).ToArray();
        store.Changed = () => Array.ForEach(processes, process => process.ScheduleDelivery());
        return processes;
    }
}
