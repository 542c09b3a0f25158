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
    /// <summary>Adds the parts that commit the changes.</summary>
    void AddParts(List<WritePart> parts);

    /// <summary>Reports, on any thread, that the store has committed the changes.</summary>
    void OnCommitted();

    /// <summary>Reports, on any thread, that the write has failed or has an unknown outcome.</summary>
    void OnFailed(Exception failure);
}
