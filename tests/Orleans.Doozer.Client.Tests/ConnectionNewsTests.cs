
namespace Orleans.Doozer.Client.Tests;

/// <summary>What the log says of a connection: only what is true.</summary>
public sealed class ConnectionNewsTests : IDisposable
{
    private const string Category = "news";
    private const string Undecided = "Some nodes of the cluster can be reached, but no majority of them answers";
    private readonly WaitedTime _time = new();
    private readonly LogLines _log = new();
    private readonly ClusterConnection _connection = new();
    private readonly ConnectionNews _news;
    private AddressState[] _addresses = [new("a", null), new("b", null)];

    public ConnectionNewsTests() =>
        _news = new(_log.CreateLogger(Category), _connection, () => Task.FromResult<IReadOnlyList<AddressState>>(_addresses), _time);

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task Connected_NoMajorityAnswers_IsSaidOnlyWhenOneDoes()
    {
        var decides = new TaskCompletionSource<bool>();
        _connection.Decides = () => decides.Task;

        _news.Connected();
        await _time.PassAsync(ConnectionNews.Patience);
        await _log.UntilAsync(line => line.StartsWith(Undecided, StringComparison.Ordinal));
        Assert.Single(_log.Of(Category));
        decides.SetResult(true);

        await _log.UntilAsync("Connected to the cluster at a, b.");
    }

    [Theory]
    [InlineData(3, 0.2, null)]
    [InlineData(2300, 0.2, null)]
    [InlineData(170, 9, "170 work items of this process are waiting for a thread")]
    [InlineData(3, 5, "this process was paused for 5 s")]
    public void OwnTrouble_ThreadsBlockedOrProgramPaused_IsToldInPlaceOfAnOutage(long items, double lateSeconds, string? expected) =>
        Assert.StartsWith(expected ?? "nothing", OwnTrouble.Describe(items, TimeSpan.FromSeconds(lateSeconds)) ?? "nothing", StringComparison.Ordinal);

    [Fact]
    public async Task Connected_AnAddressLeadsNowhere_IsNamedWithItsReasonAndNotAsConnected()
    {
        _addresses = [new("a", null), new("b", "Connection refused")];

        _news.Connected();
        await _log.UntilAsync("Connected to the cluster at a.");
        await _time.PassAsync(ConnectionNews.Pause);

        await _log.UntilAsync(line => line.EndsWith("b: Connection refused", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Fewer_TheMajorityIsGoneAndComesBack_IsSaid()
    {
        _news.Connected();
        await _log.UntilAsync("Connected to the cluster at a, b.");
        var decides = new TaskCompletionSource<bool>();
        _connection.Decides = () => decides.Task;

        _news.Fewer();
        await _time.PassAsync(ConnectionNews.Patience, 2);
        await _log.UntilAsync(line => line.StartsWith(Undecided, StringComparison.Ordinal));
        decides.SetResult(true);

        await _log.UntilAsync("A majority of the cluster's nodes answers again.");
    }

    /// <summary>Nodes that stand still keep their connections: only the calls tell of them.</summary>
    [Fact]
    public async Task Doubted_NoNodeAnswers_IsSaidOnceAndTheReturnToo()
    {
        _news.Connected();
        await _log.UntilAsync("Connected to the cluster at a, b.");
        var decides = new TaskCompletionSource<bool>();
        _connection.Decides = () => decides.Task;
        _addresses = [new("a", "no answer"), new("b", "no answer")];

        _news.Doubted();
        _news.Doubted();
        await _time.PassAsync(ConnectionNews.Patience, 2);
        await _log.UntilAsync(line => line.StartsWith("No node of the cluster answers any more", StringComparison.Ordinal));
        _news.Doubted();
        decides.SetResult(true);

        await _log.UntilAsync("A majority of the cluster's nodes answers again.");
        Assert.Equal(3, _log.Of(Category).Count());
    }
}
