using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Placement;
using Orleans.Streams;

namespace Orleans.Doozer.Benchmarks.Streams;

/// <summary>How a grain saves and publishes.</summary>
internal enum Calls
{
    TwoCalls,
    OneCommit,
    StateOnly,
    UnnamedTimeout,
    NamedTimeout,
}

internal interface ICommitGrain : IGrainWithIntegerKey
{
    Task PlaceAsync(Calls calls);
}

/// <summary>Saves 200 bytes of state, and publishes an event of that size to a stream without subscribers.</summary>
[PreferLocalPlacement]
internal sealed class CommitGrain([PersistentState("state")] IPersistentState<Payload> state) : Grain, ICommitGrain
{
    private static readonly string Text = Random.Shared.GetHexString(200);
    private static readonly TimeSpan Delay = TimeSpan.FromHours(1);

    private IAsyncStream<string> Stream =>
        field ??= this.GetStreamProvider(SubscriberGrain.Provider).GetStream<string>("commits", this.GetPrimaryKeyLong());

    public async Task PlaceAsync(Calls calls)
    {
        if (calls is not (Calls.TwoCalls or Calls.StateOnly))
        {
            await state.WriteStateAsync(commit =>
            {
                Change();
                AddEvent(commit, calls);
            });
            return;
        }

        Change();
        await state.WriteStateAsync();
        if (calls == Calls.TwoCalls)
        {
            await Stream.OnNextAsync(Text);
        }
    }

    private void AddEvent(StateCommit commit, Calls calls)
    {
        switch (calls)
        {
            case Calls.UnnamedTimeout:
                commit.Publish(Stream, Text, Delay);
                break;
            case Calls.NamedTimeout:
                commit.Schedule("expiry", Stream, Text, Delay);
                break;
            default:
                commit.Publish(Stream, Text);
                break;
        }
    }

    private void Change()
    {
        state.State.Text = Text;
        state.State.Writes++;
    }
}
