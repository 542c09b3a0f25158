namespace Orleans.Doozer;

/// <summary>Declares that the grains of a type have a state.</summary>
/// <param name="GrainType">The type in the grains' IDs, such as <c>cart</c>, without generic arguments.</param>
/// <param name="Name">The state's name.</param>
/// <param name="Storage">The name of its grain storage. The default storage is <c>Default</c>.</param>
public sealed record StateDeclaration(string GrainType, string Name, string Storage);
