using System.Reflection;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>A client whose commits and reads are answered by functions.</summary>
public class ModelClient : DispatchProxy
{
    private Func<DoozerTransaction, Task<TransactionResult>> _commit = null!;
    private Func<string, Task<DoozerEntry?>> _get = null!;

    public static IDoozer Create(Func<DoozerTransaction, Task<TransactionResult>> commit, Func<string, Task<DoozerEntry?>> get)
    {
        var client = Create<IDoozer, ModelClient>();
        ((ModelClient)client)._commit = commit;
        ((ModelClient)client)._get = get;
        return client;
    }

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => (targetMethod!.Name, args) switch
    {
        (nameof(IDoozer.CommitAsync), [DoozerTransaction transaction, ..]) => _commit(transaction),
        (nameof(IDoozer.GetAsync), [string path, ..]) => _get(path),
        (nameof(IDoozer.StatAsync), [string path, ..]) => StatAsync(path),
        ($"get_{nameof(IDoozer.Store)}", _) => "default",
        _ => throw new NotSupportedException(targetMethod.Name),
    };

    private async Task<DoozerStat> StatAsync(string path) =>
        await _get(path) is { } file ? new(file.Revision, file.Value.Length) : new(Revision.Missing, 0);
}
