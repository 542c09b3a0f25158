namespace Orleans.Doozer;

/// <summary>Locates the files of one grain storage.</summary>
internal sealed class StateFiles(string serviceId, string storage)
{
    public string Root { get; } = OrleansFiles.StorageDirectory(serviceId, storage);

    public string Of(GrainId grain, string state) => OrleansFiles.StateFile(Root, grain.ToString(), state);
}
