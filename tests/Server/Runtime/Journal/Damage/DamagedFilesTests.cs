using Orleans.Doozer.Runtime.Journal;
using Xunit.Abstractions;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Seeded damage to the files of a real journal, and power cuts that must not be taken for damage.</summary>
public sealed class DamagedFilesTests(ITestOutputHelper output) : IDisposable
{
    private const int CasesPerSeed = 50;
    private readonly ScratchDirectory _scratch = new();

    private enum Outcome
    {
        Harmless,
        Repaired,
        Refused,
    }

    private string Copy => _scratch.Below("copy");

    public void Dispose() => _scratch.Dispose();

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task Start_DamagedFiles_IsHarmlessRepairedOrRefused() => DamageAsync(seeds: 6);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task Start_5000DamagedFiles_IsHarmlessRepairedOrRefused() => DamageAsync(seeds: 100);

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task Start_PowerCuts_RaiseNoAlarm() => CutPowerAsync(seeds: 3);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task Start_1000PowerCuts_RaiseNoAlarm() => CutPowerAsync(seeds: 20);

    /// <summary>docs/reference/failure-modes.md states this window for a bound that a power cut has destroyed.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Start_FlippedWalBitWithoutBound_LosesAtMostTwoCommits()
    {
        var random = new Random(1);
        using var workload = new JournalWorkload(_scratch.Below("node"), random);
        var outcomes = new List<Outcome>();
        for (var i = 0; i < 2 * CasesPerSeed; i++)
        {
            workload.Run(commits: 1);
            var image = DiskImage.Read(_scratch.Below("node"));
            var damaged = image with { Wal = DiskImage.FlipBit(image.Wal!, random.Next(image.Wal!.Length)), Bound = null };
            outcomes.Add(await StartAsync(damaged, workload, mayLoseCommits: 2, $"case {i}"));
        }

        Assert.Contains(Outcome.Refused, outcomes);
    }

    private async Task DamageAsync(int seeds)
    {
        var outcomes = new List<Outcome>();
        for (var seed = 1; seed <= seeds; seed++)
        {
            var random = new Random(seed);
            var path = _scratch.Below($"node{seed}");
            var workload = new JournalWorkload(path, random);
            workload.Run(random.Next(10, 200));
            var killed = DiskImage.Read(path);
            workload.Dispose();
            var stopped = DiskImage.Read(path);
            for (var i = 0; i < CasesPerSeed; i++)
            {
                var image = i % 3 == 0 ? stopped : killed;
                outcomes.Add(await StartAsync(image.WithDamage(random), workload, mayLoseCommits: 0, $"seed {seed}, case {i}"));
            }
        }

        output.WriteLine(string.Join(", ", outcomes.CountBy(outcome => outcome)));
        Assert.Equal(Enum.GetValues<Outcome>(), outcomes.Distinct().Order());
    }

    private async Task CutPowerAsync(int seeds)
    {
        for (var seed = 1; seed <= seeds; seed++)
        {
            var random = new Random(seed);
            var path = _scratch.Below($"node{seed}");
            using var workload = new JournalWorkload(path, random);
            var bounds = new List<byte[]>();
            for (var i = 0; i < CasesPerSeed; i++)
            {
                workload.Run(random.Next(3));
                var before = DiskImage.Read(path);
                bounds.Add(before.Bound!);
                workload.Run(commits: 1);
                var image = before.CutPower(DiskImage.Read(path), bounds[random.Next(bounds.Count)], random);

                // The interrupted commit was not acknowledged.
                var outcome = await StartAsync(image, workload, mayLoseCommits: 1, $"seed {seed}, cut {i}");
                Assert.True(outcome == Outcome.Harmless, $"seed {seed}, cut {i}: {outcome}");
                if (random.Next(20) == 0)
                {
                    workload.RestartFrom(image);
                }
            }
        }
    }

    private async Task<Outcome> StartAsync(DiskImage image, JournalWorkload workload, int mayLoseCommits, string name)
    {
        image.Write(Copy);
        (string State, bool IsRepaired) started;
        try
        {
            started = await RestartedNode.RunAsync(Copy, workload.Stores);
        }
        catch (JournalException refusal)
        {
            Assert.True(image.IsIn(Copy), $"{name}: the files changed before the refusal: {refusal}");
            return Outcome.Refused;
        }

        Assert.True(
            workload.States.TakeLast(1 + mayLoseCommits).Contains(started.State),
            $"{name}: the node has '{started.State}', but acknowledged '{workload.States[^1]}'");
        Assert.Equal((started.State, IsRepaired: false), await RestartedNode.RunAsync(Copy, workload.Stores));
        return started.IsRepaired ? Outcome.Repaired : Outcome.Harmless;
    }
}
