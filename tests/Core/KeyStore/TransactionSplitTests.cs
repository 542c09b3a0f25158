using CsCheck;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Compares the splits that the history proves with a model that remembers every transaction.</summary>
public sealed class TransactionSplitTests
{
    private const string Grain = "/grain/shop/Default/cart%2F7";

    private static readonly string[] Data = ["/bank/ann/sum", "/bank/ann/name", "/bank/anna", "/bank/bob/sum", $"{Grain}/state"];

    private static readonly string[] Bookkeeping =
    [
        $"{Grain}/state%~name", "/grain/shop/Default/%~unique/fences/3", "/orleans-stream/shop/events/0/1",
        "/orleans-stream/shop/events/applied/0/1/ab", "/reminder/shop/0000000a-cart%2F7/due", "/orleans/shop/version", "/ctl/x",
    ];

    // Each scope follows those below it.
    private static readonly string[] Scopes =
        [.. Data, "/bank/ann", "/bank/bob", "/bank", Grain, "/grain/shop/Default", "/grain/shop", "/grain", "/"];

    private enum Change
    {
        SetOne,
        SetTwo,
        SetEphemeral,
        Delete,
    }

    [Fact]
    public void Find_GeneratedTransactions_ReportsExactlyThoseThatAreUndoneInPart()
    {
        var file = Gen.Frequency((3, OneOf(Data)), (1, OneOf(Bookkeeping)));
        var transactions = Gen.Select(file, Gen.Enum<Change>()).Array[1, 4].Array[1, 5];
        Gen.Select(transactions, OneOf(3, 1000)).Seeded().Sample((log, history) =>
        {
            var machine = NewMachine(history);
            var changes = Apply(machine, log);
            var oldest = machine.History.Oldest.Value;
            for (long target = 1; target <= machine.Current.Revision.Value; target++)
            {
                foreach (var path in Scopes)
                {
                    var found = TransactionSplits.Find(machine.History, [path], new(target));
                    var proved = Model([.. changes.Where(change => change.Revision >= oldest)], path, target);

                    Assert.Equal(proved, (found.BeforeTransaction?.Value, found.CommonParent));
                    Assert.True(found.IsComplete || oldest > 1);
                    Assert.True(!found.IsComplete || proved == Model(changes, path, target));
                }
            }
        });
    }

    [Fact]
    public void FindBeforePartialCopy_GeneratedTransactions_ReportsExactlyThoseWithFilesOnBothSides()
    {
        var file = Gen.Frequency((3, OneOf(Data)), (1, OneOf(Bookkeeping)));
        Gen.Select(file, Gen.Enum<Change>()).Array[1, 4].Array[1, 5].Seeded().Sample(log =>
        {
            var machine = NewMachine();
            var changes = Apply(machine, log);
            foreach (var last in changes)
            {
                foreach (var files in Scopes.Select(path => Glob.Parse(DoozerPath.Combine(path, "**"))))
                {
                    var transaction = changes.FindAll(change => change.Transaction == last.Transaction);
                    var sides = transaction.Where(change => files.IsMatch(change.Path))
                        .GroupBy(change => change.Revision > last.Revision);
                    long? expected = sides.Count() == 2 ? transaction[0].Revision - 1 : null;

                    var found = TransactionSplits.FindBeforePartialCopy(machine.History, files, new(last.Revision));

                    Assert.Equal(expected, found?.Value);
                }
            }
        });
    }

    [Theory]
    [InlineData(null, Grain)]
    [InlineData(null, $"{Grain}/state")]
    [InlineData("/grain/shop", "/grain/shop/Default")]
    [InlineData("/bank", "/bank/ann", "/bank/eve")]
    [InlineData(null, "/bank/ann", "/bank/bob")]
    public void Find_TransactionsOfGrainsAndOfAccounts_AllowOneGrainOrAllAccounts(string? parent, params string[] paths)
    {
        var machine = NewMachine();
        Apply(machine,
        [
            [($"{Grain}/state", Change.SetOne), ("/grain/shop/Other/cart%2F8/state", Change.SetOne)],
            [("/bank/ann", Change.SetOne), ("/bank/bob", Change.SetOne)],
        ]);

        Assert.Equal(parent, TransactionSplits.Find(machine.History, paths, new(1)).CommonParent);
    }

    private static Gen<T> OneOf<T>(params T[] values) => Gen.Int[0, values.Length - 1].Select(index => values[index]);

    private static (long? Before, string? Parent) Model(List<Applied> changes, string path, long target)
    {
        long? before = null;
        var touched = new List<string>();
        foreach (var transaction in changes.GroupBy(change => change.Transaction))
        {
            var data = transaction.Where(change => change.IsData).ToList();
            if (data.Exists(change => Contains(path, change.Path) && change.Revision > target))
            {
                touched.AddRange(data.Select(change => change.Path));
                if (data.Exists(change => Contains(path, change.Path) && change.Revision <= target))
                {
                    before = transaction.First().Revision - 1;
                }
            }
        }

        var parent = Scopes.First(scope => touched.Append(path).All(file => Contains(scope, file)));
        return (before, parent == path ? null : parent);
    }

    private static bool Contains(string scope, string path) =>
        $"{path}/".StartsWith($"{scope.TrimEnd('/')}/", StringComparison.Ordinal);

    private static List<Applied> Apply(StateMachine machine, (string Path, Change Change)[][] log)
    {
        var lease = new LeaseId(7);
        machine.Apply(Set(lease.Path, "60000 test"));
        var persistent = new Dictionary<string, Change?>(StringComparer.Ordinal);
        var changes = new List<Applied>();
        foreach (var (number, transaction) in log.Index())
        {
            foreach (var (path, change) in transaction)
            {
                Change? value = change is Change.SetOne or Change.SetTwo ? change : null;
                var isData = Data.Contains(path) && persistent.GetValueOrDefault(path) != value;
                changes.Add(new(number, changes.Count + 2, path, isData));
                persistent[path] = value;
            }
        }

        // The transactions share a slot, and thus their time and author.
        machine.Apply([.. log.Select(writes => new Command(null, new DoozerTransaction([], [.. writes.Select(ToWrite)], [])))]);
        Assert.Equal(changes[^1].Revision, machine.Current.Revision.Value);
        return changes;

        DoozerWrite ToWrite((string Path, Change Change) write) => write.Change switch
        {
            Change.Delete => new(WriteKind.Delete, write.Path),
            Change.SetEphemeral => new(WriteKind.Set, write.Path, default, lease),
            _ => new(WriteKind.Set, write.Path, new[] { (byte)write.Change }),
        };
    }

    private sealed record Applied(int Transaction, long Revision, string Path, bool IsData);
}
