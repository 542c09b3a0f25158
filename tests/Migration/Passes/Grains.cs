using Orleans.Transactions.Abstractions;

namespace Orleans.Doozer.Migration.Tests.Passes;

// These classes only declare states. No test activates them.
public sealed class PairGrain<TValue, TKey>([PersistentState("pair")] IPersistentState<Dictionary<TKey, TValue>> state)
    : Grain, IGrainWithStringKey
    where TKey : notnull
{
    public object State => state;
}

public sealed class HolderGrain<T>([PersistentState("holder")] IPersistentState<T> state)
    : Grain, IGrainWithStringKey
{
    public object State => state;
}

public sealed class BagGrain<T>([PersistentState("bag")] IPersistentState<IList<T>> state)
    : Grain, IGrainWithStringKey
{
    public object State => state;
}

public sealed class PaymentGrain([TransactionCommitter("payment")] ITransactionCommitter<Uri> committer)
    : Grain, IGrainWithStringKey
{
    public object Committer => committer;
}
