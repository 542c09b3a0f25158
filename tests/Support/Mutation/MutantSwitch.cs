namespace Orleans.Doozer.Mutation;

/// <summary>The file in which Stryker names the active mutant. The mutated code reads it at every mutation.</summary>
internal sealed class MutantSwitch(string path)
{
    public const int None = -1;

    public int Read()
    {
        using var reader = new BinaryReader(Open());
        return reader.ReadInt32();
    }

    public void Write(int mutant)
    {
        using var writer = new BinaryWriter(Open());
        writer.Write(mutant);
    }

    private FileStream Open() => new(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
}
