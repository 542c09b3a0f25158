using Orleans.EventSourcing;
using Orleans.Providers;
using Orleans.Streams;
using Orleans.Transactions.Abstractions;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>A grain that stores one text. The classes differ in how they store it.</summary>
public interface IText : IGrain
{
    Task<string> GetAsync();

    Task SetAsync(string text);
}

public interface IClearable : IText
{
    Task ClearAsync();
}

public interface ICart : IClearable, IGrainWithStringKey;

public interface IOrder : IClearable, IGrainWithIntegerKey, IGrainWithIntegerCompoundKey;

public interface IUser : IClearable, IGrainWithGuidKey, IGrainWithGuidCompoundKey;

public interface IBox<T> : IText, IGrainWithStringKey;

public interface INote : IText, IGrainWithStringKey;

public interface ILedger<T> : IText, IGrainWithStringKey;

public interface IDraft : IText, IGrainWithStringKey;

public interface IAccount : IGrainWithStringKey
{
    [Transaction(TransactionOption.Create)]
    Task<string> SwapAsync(string text);
}

public interface IListener : IGrainWithStringKey
{
    Task StartAsync();

    Task StopAsync();
}

[GenerateSerializer]
public sealed class Text
{
    [Id(0)]
    public string Value { get; set; } = "";

    public void Apply(string text) => Value = text;
}

public abstract class TextGrain(IPersistentState<Text> state) : Grain, IClearable
{
    public Task<string> GetAsync() => Task.FromResult(state.State.Value);

    public Task SetAsync(string text)
    {
        state.State.Value = text;
        return state.WriteStateAsync();
    }

    public Task ClearAsync() => state.ClearStateAsync();
}

public sealed class CartGrain([PersistentState("cart")] IPersistentState<Text> state) : TextGrain(state), ICart;

public sealed class OrderGrain([PersistentState("order", "named")] IPersistentState<Text> state) : TextGrain(state), IOrder;

/// <summary>Its state is named after the parameter.</summary>
public sealed class UserGrain([PersistentState("")] IPersistentState<Text> user) : TextGrain(user), IUser;

public sealed class BoxGrain<T>([PersistentState("the-box")] IPersistentState<Text> state) : TextGrain(state), IBox<T>;

/// <summary>No attribute declares its state.</summary>
public sealed class DraftGrain(IGrainContext context, IPersistentStateFactory states)
    : TextGrain(states.Create<Text>(context, new PersistentStateAttribute("draft"))), IDraft;

[StorageProvider(ProviderName = "named")]
public sealed class NoteGrain : Grain<Text>, INote
{
    public Task<string> GetAsync() => Task.FromResult(State.Value);

    public Task SetAsync(string text)
    {
        State.Value = text;
        return WriteStateAsync();
    }
}

[LogConsistencyProvider(ProviderName = "LogStorage")]
public sealed class LedgerGrain<T> : JournaledGrain<Text, string>, ILedger<T>
{
    public async Task<string> GetAsync()
    {
        await RefreshNow();
        return State.Value;
    }

    public Task SetAsync(string text)
    {
        RaiseEvent(text);
        return ConfirmEvents();
    }
}

public sealed class AccountGrain([TransactionalState("balance", "named")] ITransactionalState<Text> balance) : Grain, IAccount
{
    public Task<string> SwapAsync(string text) => balance.PerformUpdate(state =>
    {
        var old = state.Value;
        state.Value = text;
        return old;
    });
}

/// <summary>Has a reminder and an explicit subscription, and reports their first calls in each silo.</summary>
public sealed class ListenerGrain(Signals signals) : Grain, IListener, IRemindable
{
    private IAsyncStream<string> Stream => this.GetStreamProvider(Shop.Streams).GetStream<string>(Shop.News);

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (var subscription in await Stream.GetAllSubscriptionHandles())
        {
            await subscription.ResumeAsync(OnNextAsync);
        }
    }

    public async Task StartAsync()
    {
        await Stream.SubscribeAsync(OnNextAsync);
        await this.RegisterOrUpdateReminder("tick", TimeSpan.Zero, TimeSpan.FromSeconds(1));
    }

    public async Task StopAsync() => await this.UnregisterReminder((await this.GetReminder("tick"))!);

    public Task ReceiveReminder(string reminderName, TickStatus status) => signals.Raise($"{this.GetPrimaryKeyString()} tick");

    private Task OnNextAsync(string text, StreamSequenceToken? token) => signals.Raise($"{this.GetPrimaryKeyString()} {text}");
}

public interface ILink<T> : IText, IGrainWithStringKey;

public interface IWallet : IClearable, IGrainWithIntegerKey;

public interface IVoucher : IClearable, IGrainWithIntegerKey;

public interface IGift : IClearable, IGrainWithGuidKey;

public interface ICoupon : IClearable, IGrainWithIntegerKey;

[GenerateSerializer]
public sealed class Link<T>
{
    [Id(0)]
    public ICart? Cart { get; set; }
}

/// <summary>Stores a grain reference. In SQL, only its state's class shows its type and its generic argument.</summary>
public sealed class LinkGrain<T> : Grain<Link<T>>, ILink<T>
{
    public Task<string> GetAsync() => State.Cart!.GetAsync();

    public Task SetAsync(string text)
    {
        State.Cart = GrainFactory.GetGrain<ICart>(text);
        return WriteStateAsync();
    }
}

// These classes share the name and the class of their state.
public sealed class WalletGrain([PersistentState("credit")] IPersistentState<Text> state) : TextGrain(state), IWallet;

public sealed class VoucherGrain([PersistentState("credit")] IPersistentState<Text> state) : TextGrain(state), IVoucher;

public sealed class GiftGrain([PersistentState("credit")] IPersistentState<Text> state) : TextGrain(state), IGift;

public sealed class CouponGrain([PersistentState("credit", "named")] IPersistentState<Text> state) : TextGrain(state), ICoupon;
