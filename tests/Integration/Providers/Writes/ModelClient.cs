using System.Reflection;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>A client whose commits and reads are answered by functions.</summary>
public class ModelClient : DispatchProxy
{
    private Func<DoozerTransaction, Task<TransactionResult>> _commit = null!;
    private Func<Task<StoreView>> _read = null!;
    private Func<Task<DateTimeOffset>>? _readTime;

    internal static IDoozer Create(
        Func<DoozerTransaction, Task<TransactionResult>> commit,
        Func<Task<StoreView>> read,
        Func<Task<DateTimeOffset>>? readTime = null)
    {
        var client = (ModelClient)Create<IDoozer, ModelClient>();
        client._commit = commit;
        client._read = read;
        client._readTime = readTime;
        return (IDoozer)client;
    }

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => (targetMethod!.Name, args) switch
    {
        (nameof(IDoozer.CommitAsync), [DoozerTransaction transaction, ..]) => _commit(transaction),
        (nameof(IDoozer.GetAsync), [string path, ..]) => ReadAsync(view => view.GetEntry(path)),
        (nameof(IDoozer.StatAsync), [string path, ..]) => ReadAsync(view => view.Stat(path)),
        (nameof(IDoozer.ReadPageAsync), [string glob, var after, int limit, ..]) =>
            ReadAsync(view => ReadPage(view, glob, (string?)after, limit)),
        (nameof(IDoozer.GetTimeAsync), _) => _readTime!(),
        ($"get_{nameof(IDoozer.Store)}", _) => "default",
        _ => throw new NotSupportedException(targetMethod.Name),
    };

    private static DoozerPage ReadPage(StoreView view, string glob, string? after, int limit)
    {
        var files = view.Walk(Glob.Parse(glob), after).Take(limit + 1).ToArray();
        return new([.. files.Take(limit)], view.Revision, files.Length > limit);
    }

    private async Task<T> ReadAsync<T>(Func<StoreView, T> answer) => answer(await _read());
}
