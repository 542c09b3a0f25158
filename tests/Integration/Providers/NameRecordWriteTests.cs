using Microsoft.Extensions.Time.Testing;
using Orleans.Serialization.Serializers;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests which writes of a grain with a long ID include its name record.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class NameRecordWriteTests(SingleNode shared) : IClassFixture<SingleNode>
{
    private static readonly GrainId Grain = GrainId.Create("cart", new string('x', 300));

    /// <summary>A plus marks each step that must write the record.</summary>
    [Theory]
    [InlineData("write+ write write read write")]
    [InlineData("write+ activate read write+ write")]
    [InlineData("write+ clear+ write+ write")]
    [InlineData("write+ copy write copy write")]
    [InlineData("fill write+ write")]
    [InlineData("write+ replace read write+")]
    public async Task Write_LongId_IncludesTheRecordUntilTheActivationHasCommittedIt(string steps)
    {
        var files = new StateFiles(shared.NewName(), "carts");
        var path = files.Of(Grain, "cart");
        var storage = new DoozerGrainStorage(
            shared.Client, files, new CartSerializer(), shared.Cluster.GetService<IActivatorProvider>(0), new FakeTimeProvider());
        var state = new GrainState<Cart>(new());
        List<string> seen = [];

        foreach (var step in steps.Split(' ').Select(step => step.TrimEnd('+')))
        {
            var before = await StatRecordAsync();
            await RunAsync(step);
            seen.Add(await StatRecordAsync() == before ? step : step + "+");
        }

        Assert.Equal(steps, string.Join(' ', seen));

        async Task<Revision> StatRecordAsync() => (await shared.Client.StatAsync(OrleansFiles.FindNameRecord(path)!)).Revision;

        async Task RunAsync(string step)
        {
            switch (step)
            {
                case "activate":
                    state = new(new());
                    break;
                case "copy":
                    // An event log keeps only the ETag between its writes.
                    state = new(new(), state.ETag);
                    break;
                case "read":
                    await storage.ReadStateAsync("cart", Grain, state);
                    break;
                case "clear":
                    await storage.ClearStateAsync("cart", Grain, state);
                    break;
                case "replace":
                    await shared.Client.SetAsync(path, (await shared.Client.GetAsync(path))!.Value, Revision.Clobber);
                    break;
                default:
                    state.State = new() { Note = new('x', step == "fill" ? (1 << 20) - 10 : 1) };
                    await storage.WriteStateAsync("cart", Grain, state);
                    break;
            }
        }
    }
}
