namespace Orleans.Doozer;

/// <summary>The key of a row in the table <c>OrleansStorage</c>.</summary>
/// <param name="StateName">The column <c>GrainTypeString</c>.</param>
/// <param name="N0">The column <c>GrainIdN0</c>.</param>
/// <param name="N1">The column <c>GrainIdN1</c>.</param>
/// <param name="Extension">The column <c>GrainIdExtensionString</c>.</param>
public readonly record struct SqlStateRow(string StateName, long N0, long N1, string? Extension)
{
    /// <summary>Gets whether the column <c>PayloadBinary</c> is null. The copy still asks the provider for such a row, but only
    /// warns if the provider cannot find it.</summary>
    public bool IsPayloadNull { get; init; }
}
