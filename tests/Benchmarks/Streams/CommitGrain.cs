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

    private IAsyncStream<string> Stream =>
        field ??= this.GetStreamProvider(SubscriberGrain.Provider).GetStream<string>("commits", this.GetPrimaryKeyLong());

    public async Task PlaceAsync(Calls calls)
    {
        if (calls == Calls.OneCommit)
        {
            await state.WriteStateAsync(commit =>
            {
                Change();
                commit.Publish(Stream, Text);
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

    private void Change()
    {
        state.State.Text = Text;
        state.State.Writes++;
    }
}
