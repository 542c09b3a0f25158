namespace Orleans.Doozer;

/// <summary>What the streams need of a Doozer grain storage, whose package they do not reference.</summary>
internal interface IDoozerGrainStorage
{
    /// <summary>Gets the client of the states' store.</summary>
    IDoozer Doozer { get; }

    /// <summary>Gets the codec of the states' files.</summary>
    ValueCodec Codec { get; }

    /// <summary>Returns a hash of a state in memory, which reveals a change, or null if it cannot be serialized.</summary>
    UInt128? Hash(object? state);

    /// <summary>Returns false only if a read finds no state of a grain whose ID has a prefix.</summary>
    Task<bool> MayHaveStatesAsync(string grainPrefix, DoozerRead read);

    /// <summary>Returns the path of a state's file.</summary>
    string PathOf(GrainId grain, string stateName);

    /// <summary>Returns the grain of a state's file, or null if its path is shortened, and no name record can be read.</summary>
    Task<GrainId?> FindGrainAsync(string statePath, CancellationToken cancellationToken);

    /// <summary>Returns the entry in which the storage looks for the further changes of an activation's state.</summary>
    GuardedState GetState(StateGuard guard, string stateName);

    /// <summary>Determines whether a client certainly uses the cluster and the store of the states.</summary>
    ValueTask<bool> SharesStoreAsync(IDoozer client);
}
