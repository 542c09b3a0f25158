using System.IO.Hashing;
using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// A checksummed copy of the journal's identity, from which a damaged node learns its cluster. No node votes under it.
/// </summary>
/// <param name="Node">The node's ID.</param>
/// <param name="ClusterId">The cluster's ID.</param>
/// <param name="Damage">The damage for which the running node decided to replace itself, or an empty string.</param>
internal sealed record IdentityFile(NodeId Node, string ClusterId, string Damage = "")
{
    public const string Name = JournalDatabase.FileName + "-identity";

    private const int MaxBytes = 64 << 10;

    /// <summary>Reads the file, or returns null if it is missing, unreadable or damaged.</summary>
    public static IdentityFile? Read(string directory)
    {
        try
        {
            var file = new FileInfo(Path.Combine(directory, Name));
            return file is { Exists: true, Length: <= MaxBytes } ? Parse(File.ReadAllText(file.FullName)) : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // An intact node writes the file again, and a damaged one reports that it cannot tell its cluster.
            return null;
        }
    }

    public static void Delete(string directory) => File.Delete(Path.Combine(directory, Name));

    public void Write(string directory, string name = Name) => DurableFile.Write(Path.Combine(directory, name), Encode());

    private static IdentityFile? Parse(string text)
    {
        if (text.Split('\n', 4) is not [_, var id, var cluster, var damage] || !NodeId.TryParse(id, out var node))
        {
            return null;
        }

        var file = new IdentityFile(node, cluster, damage);
        return file.Encode() == text ? file : null;
    }

    private string Encode()
    {
        var body = $"{Node.Value}\n{ClusterId}\n{Damage}";
        return $"{Convert.ToHexStringLower(XxHash3.Hash(Encoding.UTF8.GetBytes(body)))}\n{body}";
    }
}
