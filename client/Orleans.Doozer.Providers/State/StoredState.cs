namespace Orleans.Doozer;

/// <summary>A state's file, and the names from which its path was made.</summary>
/// <param name="Path">The file.</param>
/// <param name="Grain">The grain, or null if the path is shortened and the store does not have the names in full.</param>
/// <param name="Name">The state's name, or null in the same case.</param>
internal sealed record StoredState(string Path, GrainId? Grain, string? Name)
{
    /// <inheritdoc cref="GrainText.Describe(string, GrainId?)"/>
    public override string ToString() => GrainText.Describe(Name, Grain);
}
