namespace Orleans.Doozer;

/// <summary>Files outside a grain storage that end with a state. A silo with streams has this service for its timeouts.</summary>
internal interface IStateBelongings
{
    /// <summary>Returns the part that deletes them in the transaction that clears the state.</summary>
    WritePart CreateDeletion(IDoozer doozer, string statePath);
}
