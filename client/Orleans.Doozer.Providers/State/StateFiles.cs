namespace Orleans.Doozer;

/// <summary>Defines the layout of grain state: one file for each state, <c>/grain/SERVICE/STORAGE/GRAIN/STATE</c>.</summary>
internal sealed class StateFiles(string serviceId, string storage)
{
    public string Root { get; } =
        $"/grain/{DoozerPath.Escape(serviceId, OrleansNames.MaxLength)}/{DoozerPath.Escape(storage, OrleansNames.MaxLength)}";

    public string Of(GrainId grain, string state) =>
        $"{Root}/{OrleansNames.Of(grain)}/{DoozerPath.Escape(state, OrleansNames.MaxLength)}";
}
