using System.Text.Json;

namespace Orleans.Doozer.SystemTests.Compose;

/// <summary>The instructions of silo/Dockerfile by stage, with continuation lines joined.</summary>
internal sealed class DockerFile
{
    public List<List<(string Instruction, string Text)>> Stages { get; } = [];

    /// <summary>Gets the instructions of the final stage.</summary>
    public List<(string Instruction, string Text)> Final => Stages[^1];

    public static DockerFile Read(string path)
    {
        var file = new DockerFile();
        var lines = File.ReadAllLines(Path.Combine(Programs.Root, path)).Where(line => !line.StartsWith('#'));
        foreach (var line in string.Join('\n', lines).Replace("\\\n", " ", StringComparison.Ordinal).Split('\n'))
        {
            if (line.Trim() is { Length: > 0 } text)
            {
                var space = text.IndexOf(' ', StringComparison.Ordinal);
                if (text[..space] == "FROM")
                {
                    file.Stages.Add([]);
                }

                file.Stages[^1].Add((text[..space], text[(space + 1)..].Trim()));
            }
        }

        return file;
    }

    /// <summary>Returns the only instruction of a kind in the final stage.</summary>
    public string One(string instruction) => Assert.Single(Final, line => line.Instruction == instruction).Text;

    /// <summary>Returns the arguments of an instruction in exec form.</summary>
    public string[] Exec(string instruction) => JsonSerializer.Deserialize<string[]>(One(instruction))!;
}
