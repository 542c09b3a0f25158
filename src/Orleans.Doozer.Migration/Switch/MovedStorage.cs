using Orleans.Storage;

namespace Orleans.Doozer.Migration;

/// <summary>A Doozer storage in place of one of the application's. It serves only a finished copy.</summary>
internal sealed class MovedStorage(IGrainStorage doozer, CopyGate gate)
    : IGrainStorage, IDoozerGrainStorage, IGatedStorage, ILifecycleParticipant<ISiloLifecycle>
{
    public IGrainStorage Inner => doozer;

    public IDoozer Doozer => ((IDoozerGrainStorage)doozer).Doozer;

    public ValueCodec Codec => ((IDoozerGrainStorage)doozer).Codec;

    public Task PassGateAsync(CancellationToken cancellationToken) => gate.RunAsync(() => Task.CompletedTask, cancellationToken);

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, default);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, default);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, default);

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken token) =>
        gate.RunAsync(() => doozer.ReadStateAsync(stateName, grainId, grainState, token), token);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken token) =>
        gate.RunAsync(() => doozer.WriteStateAsync(stateName, grainId, grainState, token), token);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken token) =>
        gate.RunAsync(() => doozer.ClearStateAsync(stateName, grainId, grainState, token), token);

    // An unfinished copy may lack a state. The caller then asks its grain, which the gate fails.
    public Task<bool> MayHaveStatesAsync(string grainPrefix, DoozerRead read) =>
        gate.IsOpen ? ((IDoozerGrainStorage)doozer).MayHaveStatesAsync(grainPrefix, read) : Task.FromResult(true);

    public UInt128? Hash(object? state) => ((IDoozerGrainStorage)doozer).Hash(state);

    public string PathOf(GrainId grain, string stateName) => ((IDoozerGrainStorage)doozer).PathOf(grain, stateName);

    public Task<GrainId?> FindGrainAsync(string statePath, CancellationToken cancellationToken) =>
        ((IDoozerGrainStorage)doozer).FindGrainAsync(statePath, cancellationToken);

    public GuardedState GetState(StateGuard guard, string stateName) => ((IDoozerGrainStorage)doozer).GetState(guard, stateName);

    public ValueTask<bool> SharesStoreAsync(IDoozer client) => ((IDoozerGrainStorage)doozer).SharesStoreAsync(client);

    public void Participate(ISiloLifecycle lifecycle)
    {
        // The old provider's registration casts the storage of its name to this interface. Nothing has to be started.
    }
}
