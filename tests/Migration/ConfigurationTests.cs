using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Hosting;
using Orleans.Storage;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Tests the problems that a pass finds before it calls a provider.</summary>
public sealed class ConfigurationTests
{
    // No test gets far enough to need a node here.
    private readonly string _uri = $"doozer:?ca=127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}";

    private CopySide Complete => CopySide.Embedded(_uri, silo => silo.AddDoozerGrainStorage("named"));

    [Fact]
    public async Task Pass_SideLacksProviders_NamesEachOne()
    {
        var source = new CopySide("blue", silo => silo.AddDoozerGrainStorageAsDefault(_uri).AddDoozerGrainStorage("named", _uri));

        var report = await Create(source, Complete).RehearseAsync().FailsAsync(CopyProblemKind.Configuration);

        Assert.Collection(
            report.Problems.Select(problem => problem.Message),
            message => Assert.StartsWith("The source has no membership provider", message, StringComparison.Ordinal),
            message => Assert.EndsWith("set SkipReminders.", message, StringComparison.Ordinal),
            message => Assert.StartsWith("The source has no grain storage 'PubSubStore'", message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Pass_SkippedProviders_AreNotRequired()
    {
        var source = new CopySide("blue", silo => silo.AddDoozerGrainStorageAsDefault(_uri));
        var copy = new ProviderCopy("shop", source, Complete)
        {
            SkipReminders = true,
            SkippedStorages = { "named", "PubSubStore" },
        };

        var report = await copy.RehearseAsync().FailsAsync(CopyProblemKind.Configuration, "membership");

        Assert.Equal(1, report.ProblemCount);
    }

    [Fact]
    public Task Pass_BothSidesLackAStorageOfAGrainClass_Fails() => Create(CopySide.Embedded(_uri), CopySide.Embedded(_uri))
        .FinishAsync().FailsAsync(CopyProblemKind.Configuration, "Neither side has the grain storage 'named'");

    [Fact]
    public Task Pass_SideUsesTheSilosOwnStore_PointsToEmbedded() =>
        Create(Complete, new("blue", silo => silo.AddDoozerGrainStorageAsDefault().Services.AddDoozerClient()))
            .FinishAsync().FailsAsync(CopyProblemKind.Configuration, "CopySide.Embedded");

    [Fact]
    public Task Pass_ProviderWithoutSerializerOptions_IsRefused()
    {
        var target = CopySide.Embedded(_uri, silo => silo.Services.AddGrainStorage("named", (_, _) => new OwnStorage()));

        return Create(Complete, target).FinishAsync().FailsAsync(CopyProblemKind.Configuration, nameof(OwnStorage));
    }

    [Fact]
    public void Parallelism_BelowOne_IsRejected()
    {
        Assert.Throws<ArgumentOutOfRangeException>(() => new ProviderCopy("shop", Complete, Complete) { Parallelism = 0 });
        Assert.Equal(1, new ProviderCopy("shop", Complete, Complete) { Parallelism = 1 }.Parallelism);
    }

    private static ProviderCopy Create(CopySide source, CopySide target) => new("shop", source, target);

    internal sealed class OwnStorage : IGrainStorage
    {
        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => Task.CompletedTask;

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => Task.CompletedTask;

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => Task.CompletedTask;
    }
}
