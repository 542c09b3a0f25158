using System.Reflection;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// The client that the product's classes use in a <see cref="ChainWorld"/>. A request is admitted, applied and answered in
/// separate steps, so other writes pass it, and it can be lost before or after its effect.
/// </summary>
public class SteppedClient : DispatchProxy
{
    private ChainWorld _world = null!;

    internal static IDoozer Create(ChainWorld world)
    {
        var client = Create<IDoozer, SteppedClient>();
        ((SteppedClient)client)._world = world;
        return client;
    }

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => (targetMethod!.Name, args) switch
    {
        (nameof(IDoozer.CommitAsync), [DoozerTransaction transaction, ..]) => CommitAsync(transaction),
        ($"get_{nameof(IDoozer.Store)}", _) => DoozerOptions.DefaultStore,
        (nameof(IDoozer.GetAsync), [string path, ..]) => ReadAsync(() => _world.Store.View.GetEntry(path)),
        (nameof(IDoozer.StatAsync), [string path, ..]) => ReadAsync(() => _world.Store.View.Stat(path)),
        (nameof(IDoozer.ListAsync), [string path, ..]) => ReadAsync(() => _world.Store.View.List(path, null, int.MaxValue).Names),
        (nameof(IDoozer.GetTimeAsync), _) => ReadAsync(() => _world.MoverTime),
        (nameof(IDoozer.ReadPageAsync), [string glob, var after, int limit, ..]) =>
            ReadAsync(() => ReadPage(glob, (string?)after, limit)),
        _ => throw new NotSupportedException(targetMethod.Name),
    };

    private DoozerPage ReadPage(string glob, string? after, int limit)
    {
        var view = _world.Store.View;
        var files = view.Walk(Glob.Parse(glob), after).Take(limit + 1).ToArray();
        return new([.. files.Take(limit)], view.Revision, files.Length > limit);
    }

    private async Task<T> ReadAsync<T>(Func<T> read)
    {
        await _world.StepAsync();
        var result = read();
        await _world.StepAsync();
        return _world.Happens(_world.LostRequests) ? throw new DoozerUnavailableException("lost") : result;
    }

    private async Task<TransactionResult> CommitAsync(DoozerTransaction transaction)
    {
        transaction = _world.Distort(transaction);
        await _world.StepAsync();
        if (_world.Store.Check(transaction) is { } refusal)
        {
            _world.OnRefused(transaction);
            var isFull = _world.Bug != ChainBug.RefusalIsAFailure;
            throw new DoozerException(DoozerErrorCode.LimitExceeded, refusal) { IsFull = isFull };
        }

        await _world.StepAsync();
        var result = _world.Apply(transaction);
        await _world.StepAsync();
        return _world.Happens(_world.LostRequests) ? throw new DoozerOutcomeUnknownException("lost") : result;
    }
}
