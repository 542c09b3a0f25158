namespace Orleans.Doozer;

/// <summary>Stores named records for components whose state must last as long as the node's votes.</summary>
internal interface INodeRecords
{
    /// <summary>Gets the node's id.</summary>
    string Node { get; }

    /// <summary>Gets whether the records outlive the process.</summary>
    bool IsDurable { get; }

    /// <summary>Returns a record's latest value, or null if it was never written.</summary>
    byte[]? GetRecord(string name);

    /// <summary>Replaces a record. The value is durable when the task completes.</summary>
    Task PutRecordAsync(string name, byte[] value, CancellationToken cancellationToken);
}
