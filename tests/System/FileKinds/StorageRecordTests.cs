using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.TestingHost;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.FileKinds;

/// <summary>Passes the records of a grain storage through the routes, and runs the runbooks' commands beside them.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StorageRecordTests(TwoClusters clusters) : IClassFixture<TwoClusters>
{
    private const string Names = """{"0":["Mail"]}""";

    private readonly string _storage = OrleansFiles.StorageDirectory($"shop-{Guid.NewGuid():N}", "Default");

    private string Members => OrleansFiles.MemberRecord(_storage, "Shop.Customer, Shop");

    private string Encryption => OrleansFiles.EncryptionRecord(_storage);

    private string State => OrleansFiles.StateFile(_storage, "customer/ann", Cell.StateName);

    [Theory]
    [MemberData(nameof(ProviderRoutes.All), MemberType = typeof(ProviderRoutes))]
    public async Task Route_StorageHasRecords_KeepsTheNamesAndEndsTheEncryptionOnlyIfAsked(string route)
    {
        var cell = await CreateStorageAsync();
        var target = await cell.Client.RevisionAsync();
        await cell.Client.SetAsync(State, "later", Revision.Clobber);

        await ProviderRoutes.RunAsync(route, cell, _storage, target);

        var view = cell.Copy ?? cell.Current;
        var names = view.GetEntry(Members)!.DecodeValue(EncryptionKeys.Parse(clusters.Keys));
        Assert.Equal(Names, Encoding.UTF8.GetString(names.Span));
        Assert.Equal(route != "encrypt and undo", EncryptedValue.HasPrefix(view.GetEntry(Encryption)!.Value.Span));
        Assert.Equal(route == "delete by age", view.GetEntry(State) is null);
    }

    [Fact]
    public async Task Listings_StorageHasRecords_TakeNoneForAGrain()
    {
        var cell = await CreateStorageAsync();

        var usage = await cell.RunAsync("du", _storage);
        var grain = await cell.RunAsync("grain", "customer/ann");

        Assert.Matches(@" 1 +customer +/grain/", usage);
        Assert.Matches(@" 2 +- +/grain/.*/%~storage/\n", usage);
        Assert.Contains(State, grain, StringComparison.Ordinal);
        Assert.DoesNotContain("%~storage", grain, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ann", "load")]
    [InlineData("bob", "load --overwrite")]
    public async Task Load_SilosOfBothStoresHaveWrittenTheirRecords_CopiesTheStatesAndKeepsTheRecords(string key, string command)
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.Plain);
        var source = OrleansFiles.StorageDirectory(clusters.Service, TwoClusters.EncryptedStorage);
        var target = OrleansFiles.StorageDirectory(clusters.TargetService, TwoClusters.EncryptedStorage);
        await WriteCustomerAsync(clusters.Source, key);
        await WriteCustomerAsync(clusters.Target, $"other-{key}");
        var before = ListRecords();
        var dump = await cell.RunAsync("dump", $"{source}/**");

        await cell.PipeAsync(clusters.Target, dump.Replace(source, target, StringComparison.Ordinal), command.Split(' '));

        Assert.False(cell.IsRefused, $"{cell.Messages}");
        var state = new GrainState<Customer>(new());
        await StorageOf(clusters.Target).ReadStateAsync(Cell.StateName, GrainId.Create("customer", key), state);
        Assert.Equal(key, state.State!.Mail);
        Assert.Equal(2, before.Count);
        Assert.Equal(before, ListRecords());

        List<Revision> ListRecords() =>
        [
            .. clusters.Target.Node(0).Store.Current.Walk(Glob.Parse($"{target}/**"))
                .Where(file => OrleansFiles.IsStorageRecord(file.Path))
                .Select(file => file.Revision),
        ];
    }

    [Theory]
    [InlineData("""{"0":["Mail"],"1":["Phone"]}""", "load", false)]
    [InlineData("""{"1":["Phone"]}""", "load", false)]
    [InlineData("""{"0":["Phone"],"1":["mail"]}""", "load", false)]
    [InlineData("""{"0":["Mail","Email"]}""", "load --overwrite", false)]
    [InlineData("""{"0":null}""", "load", false)]
    [InlineData("""{"0":["Email"]}""", "load", true)]
    [InlineData("""{"0":["Email"]}""", "load --overwrite", true)]
    [InlineData("""{"0":["Email"]}""", "load --force", false)]
    public async Task Load_StoreRecordsOtherNames_IsRefusedOnlyIfAMemberWouldBeLost(string names, string command, bool isRefused)
    {
        var cell = await CreateStorageAsync();
        await clusters.Target.Client.SetAsync(Members, names, Revision.Missing);

        await cell.PipeAsync(clusters.Target, await cell.RunAsync("dump", $"{_storage}/**"), command.Split(' '));

        var view = clusters.Target.Node(0).Store.Current;
        Assert.True(isRefused == cell.IsRefused, $"{cell.Messages}");
        Assert.Equal(isRefused, view.GetEntry(State) is null);
        Assert.Equal(names, view.GetEntry(Members)!.Text);
    }

    private static IGrainStorage StorageOf(DoozerTestCluster cluster) =>
        cluster.Node(0).Services.GetRequiredKeyedService<IGrainStorage>(TwoClusters.EncryptedStorage);

    private static Task WriteCustomerAsync(DoozerTestCluster cluster, string key) => StorageOf(cluster)
        .WriteStateAsync(Cell.StateName, GrainId.Create("customer", key), new GrainState<Customer>(new() { Mail = key }));

    private async Task<Cell> CreateStorageAsync()
    {
        var cell = await Cell.CreateAsync(clusters, FileKind.Plain);
        await cell.Client.Transaction().Set(Members, Names).Set(State, """{"Mail":"ann"}""").CommitAsync();
        await cell.RunAsync("put", "--encrypt", Encryption, "on");
        return cell;
    }

    [GenerateSerializer]
    internal sealed class Customer
    {
        [Id(0)]
        public string? Mail { get; set; }
    }
}
