using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

public sealed class CounterTests : IDisposable
{
    private readonly FakeStore _store = FakeStore.Create().Store;
    private readonly VirtualTime _time = new();
    private readonly DoozerClient _client;
    private readonly Counter _counter;

    public CounterTests()
    {
        var route = _store.OnRoute();
        _store.OnGet = request => new(route.Status, new(request.Path, "4"u8.ToArray(), new(5)));
        _store.OnWrite = _ => Reply(DoozerErrorCode.None);
        _client = _store.CreateClient(_time);
        _counter = new(_client, "/n");
    }

    private IEnumerable<WriteKind> Kinds => _store.Writes.Select(write => write.Transaction.Then[0].Kind);

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Add_DefinitelyRejected_UsesCompareAndSet()
    {
        _store.OnWrite = attempt => Reply(attempt == 0 ? DoozerErrorCode.UnknownVerb : DoozerErrorCode.None);

        Assert.Equal(5, await _counter.AddAsync(1));
        Assert.Equal([WriteKind.Add, WriteKind.Set], Kinds);
    }

    [Fact]
    public async Task Add_WhoseResultLeftTheHistory_IsNotRepeated()
    {
        _store.OnWrite = async _ => await Reply(DoozerErrorCode.None) with { Found = null };

        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() => _counter.AddAsync(1));

        Assert.Equal([WriteKind.Add], Kinds);
    }

    [Fact]
    public async Task Add_AfterTheDeadlineButBeforeTheDeletion_StartsAgain()
    {
        var deadline = DateTimeOffset.UnixEpoch.AddDays(1);
        DoozerErrorCode[] errors = [DoozerErrorCode.RevisionMismatch, DoozerErrorCode.LeaseEnded];
        _store.OnWrite = attempt => Reply(errors.ElementAtOrDefault(attempt), deadline);

        await _counter.AddAsync(1);

        var last = _store.Writes.TakeLast(2).Select(write => (write.Transaction.If.Single(), write.Transaction.Then[0].Kind));
        Assert.Equal(
            [
                (new DoozerCompare("/n", CompareKind.Lease, Lease: Expiry.At(deadline)), WriteKind.Delete),
                (new DoozerCompare("/n", CompareKind.At, Revision.Missing), WriteKind.Add),
            ],
            last);
    }

    [Fact]
    public async Task Add_NodeDoesNotReportTheLease_IsRefusedWithoutAnUnconditionalWrite()
    {
        _store.OnWrite = _ => Reply(DoozerErrorCode.RevisionMismatch);

        var refusal = await Assert.ThrowsAsync<DoozerException>(() => _counter.AddAsync(1));

        Assert.Equal(DoozerErrorCode.UnknownVerb, refusal.Code);
        Assert.All(_store.Writes, write => Assert.Equal(CompareKind.Lease, write.Transaction.If[^1].Kind));
    }

    private static Task<WriteReply> Reply(DoozerErrorCode error, DateTimeOffset? deadline = null) => Task.FromResult(
        new WriteReply(error, null, new(6), 8, Found: [new("/n", new(new(6), 1) { ExpiresAt = deadline }, "5"u8.ToArray())]));
}
