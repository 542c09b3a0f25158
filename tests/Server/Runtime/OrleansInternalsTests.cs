using System.Reflection;
using Doozer.Silo;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Transfers;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>The product relies on these names and behaviors, and the compiler would not notice if Orleans changed them.</summary>
public sealed class OrleansInternalsTests
{
    [Fact]
    public void DevelopmentTable_InThisOrleans_HasTheExpectedName()
    {
        var name = typeof(StoreBootstrap).GetField("DevelopmentTableType", BindingFlags.NonPublic | BindingFlags.Static)!;
        var tables = typeof(ISiloBuilder).Assembly.GetTypes().Where(type => type.IsAssignableTo(typeof(IMembershipTable)));

        Assert.Contains((string?)name.GetValue(null), tables.Select(type => type.Name));
    }

    [Fact]
    public void CancellationExtension_InThisOrleans_HasTheExpectedName() => Assert.Contains(
        [typeof(IGrain).Assembly, typeof(IClusterClient).Assembly],
        assembly => assembly.GetType(DoozerCallExtensions.CancellationContract) is not null);

    [Fact]
    public void NoisyLogCategories_InThisOrleans_NameItsClasses()
    {
        var field = typeof(NodeLogging).GetField("NoisyCategories", BindingFlags.NonPublic | BindingFlags.Static)!;
        var names = ((string[])field.GetValue(null)!).Where(name => name.StartsWith("Orleans.", StringComparison.Ordinal)).ToList();

        Assert.NotEmpty(names);
        Assert.All(names, name => Assert.NotNull(typeof(ISiloBuilder).Assembly.GetType(name)));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task BackgroundLoops_InThisOrleans_WaitOnTheClocksThatLateTimersReplaces()
    {
        var membership = new ObservedClock();
        var system = new ObservedClock();
        using var silo = BuildSilo(TestPorts.Take(2), builder => builder.Services
            .AddKeyedSingleton<TimeProvider>(TimeProviderNames.Membership, membership)
            .AddKeyedSingleton<TimeProvider>(TimeProviderNames.SystemTimers, system));

        await silo.StartAsync();

        await Task.WhenAll(membership.Delayed.Task, system.Delayed.Task).WaitAsync(TestTimes.Hang);
        await silo.StopAsync();
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task LargeReply_InThisOrleans_ReleasesItsReservationWhenItIsSerialized()
    {
        // The clock does not advance, so the reservation cannot expire instead.
        var budget = new TransferBudget(128 << 20, new FakeTimeProvider());
        var ports = TestPorts.Take(2);
        using var silo = BuildSilo(
            ports, builder => BoundedGateway.AddTo(builder.AddDoozer(store => store.InMemory = true).Services, budget));
        await silo.StartAsync();
        using var client = new HostBuilder().UseOrleansClient(builder => builder.UseLocalhostClustering(ports[1])).Build();
        await client.StartAsync();
        await using var doozer = new DoozerClient(
            client.Services.GetRequiredService<IGrainFactory>(), new() { RequestTimeout = TestTimes.Hang });
        var value = new byte[500_000];
        await doozer.CreateAsync("/large", value);

        for (var read = 0L; read <= 2 * budget.Responses.Limit; read += value.Length)
        {
            Assert.Equal(value.Length, (await doozer.GetAsync("/large"))?.Value.Length);
        }

        await client.StopAsync();
        await silo.StopAsync();
    }

    private static IHost BuildSilo(int[] ports, Action<ISiloBuilder> configure) =>
        new HostBuilder().UseOrleans(silo => configure(silo.UseLocalhostClustering(ports[0], ports[1]))).Build();

    private sealed class ObservedClock : TimeProvider
    {
        public TaskCompletionSource Delayed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (period == Timeout.InfiniteTimeSpan && dueTime > TimeSpan.Zero)
            {
                Delayed.TrySetResult();
            }

            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
