namespace Orleans.Doozer;

/// <summary>Identifies one state on both sides of a copy.</summary>
internal readonly record struct StateKey(string Storage, GrainId Grain, string Name)
{
    public override string ToString() => $"state '{Name}' of grain {Grain} in the storage '{Storage}'";
}
