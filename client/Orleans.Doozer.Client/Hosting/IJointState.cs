namespace Orleans.Doozer;

/// <summary>Supplies the changes that a Doozer grain storage commits together with one state of one activation.</summary>
internal interface IJointState
{
    /// <summary>Takes the changes that belong to the state as it was just serialized. It must run in that same turn.</summary>
    /// <returns>The changes, or null if there are none.</returns>
    IJointWrite? BeginWrite();

    /// <summary>Reports, on any thread, that a read or a clear has replaced the state in memory.</summary>
    void OnReplaced();
}

/// <summary>The further changes of one write.</summary>
internal interface IJointWrite
{
    /// <summary>Commits the changes, followed by those of the state. It can be called again until it succeeds.</summary>
    /// <returns>The result, which is unsuccessful only if the state's own condition may be the cause.</returns>
    Task<TransactionResult> CommitAsync(IDoozer doozer, DoozerTransaction state, CancellationToken cancellationToken);

    /// <summary>Reports, on any thread, that the write has failed or has an unknown outcome.</summary>
    void OnFailed(Exception failure);
}
