using System.Globalization;
using System.Numerics;
using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>A file in the model.</summary>
internal sealed record ModelFile(long Revision, string Value, LeaseId Lease);

/// <summary>The files of the model, and the rules for single files and conditions.</summary>
internal sealed class ModelTree
{
    private readonly SortedDictionary<string, ModelFile> _files;
    private readonly Dictionary<string, int> _directories;      // with the number of files below each, recursively
    private VotingConfiguration? _voters;

    public ModelTree() => (_files, _directories) = (new(StringComparer.Ordinal), []);

    private ModelTree(ModelTree other) =>
        (_files, _directories, _voters) = (new(other._files, StringComparer.Ordinal), new(other._directories), other._voters);

    public IEnumerable<KeyValuePair<string, ModelFile>> All => _files;

    public ModelTree Copy() => new(this);

    public ModelFile? Get(string path) => _files.GetValueOrDefault(path);

    /// <summary>Returns the current voters.</summary>
    public VotingConfiguration? Voters()
    {
        if (_voters is null)
        {
            var voters = new List<NodeId>();
            foreach (var (_, file) in Below("/ctl/cal"))
            {
                if (NodeId.TryParse(file.Value, out var node))
                {
                    voters.Add(node);
                }
            }

            _voters = voters.Count > 0 ? new VotingConfiguration(voters) : null;
        }

        return _voters;
    }

    /// <summary>Returns the files below a directory, in order.</summary>
    public IEnumerable<KeyValuePair<string, ModelFile>> Below(string directory) => _directories.ContainsKey(directory)
        ? _files.Where(file => file.Key.Length > directory.Length && file.Key[directory.Length] == '/' && file.Key.StartsWith(directory, StringComparison.Ordinal))
        : [];

    /// <summary>Returns the ephemeral files of a lease, in order.</summary>
    public List<string> BoundTo(LeaseId lease) => [.. _files.Where(file => file.Value.Lease == lease).Select(file => file.Key)];

    /// <summary>Writes a file; null deletes it.</summary>
    public void Put(string path, ModelFile? file)
    {
        var change = (file is null ? 0 : 1) - (_files.ContainsKey(path) ? 1 : 0);
        if (file is null)
        {
            _files.Remove(path);
        }
        else
        {
            _files[path] = file;
        }

        foreach (var directory in change == 0 ? [] : Above(path))
        {
            var count = _directories[directory] = _directories.GetValueOrDefault(directory) + change;
            if (count == 0)
            {
                _directories.Remove(directory);
            }
        }

        if (IsVote(path))
        {
            _voters = null;
        }
    }

    public static bool IsVote(string path) => path.StartsWith("/ctl/cal/", StringComparison.Ordinal);

    public bool Holds(DoozerCompare compare)
    {
        var file = Get(compare.Path);
        var revision = file is not null ? file.Revision : IsDirectory(compare.Path) ? -2 : 0;
        return compare.Kind switch
        {
            CompareKind.NotNewer => compare.Revision.Value >= revision,
            CompareKind.At => compare.Revision.Value == revision,
            CompareKind.Exists => file is not null,
            CompareKind.Value => file?.Value == Encoding.UTF8.GetString(compare.Value.Span),
            _ => file is not null && file.Lease == compare.Lease,
        };
    }

    /// <summary>Returns the lease that an addition leaves on its file, or null if the write decides it.</summary>
    public LeaseId? KeptLease(DoozerWrite addition) =>
        addition.Lease.IsNone && StoreFormat() >= 8 ? Get(addition.Path)?.Lease : null;

    /// <summary>Returns the value that an addition writes, or null if it is rejected.</summary>
    public string? Sum(DoozerWrite addition)
    {
        if (!BigInteger.TryParse(Get(addition.Path)?.Value ?? "0", CultureInfo.InvariantCulture, out var value))
        {
            return null;
        }

        var sum = value + BigInteger.Parse(Encoding.UTF8.GetString(addition.Value.Span), CultureInfo.InvariantCulture);
        return sum.GetBitLength() < 64 ? sum.ToString(CultureInfo.InvariantCulture) : null;
    }

    /// <summary>Validates a write against the current state.</summary>
    public DoozerErrorCode Validate(DoozerWrite write, string path, bool byNode, long timeMs)
    {
        if (write.Kind == WriteKind.Nop)
        {
            return DoozerErrorCode.None;
        }

        if (write.Kind != WriteKind.Delete && Above(path).Any(_files.ContainsKey))
        {
            return DoozerErrorCode.NotDirectory;
        }

        if (IsDirectory(path))
        {
            return DoozerErrorCode.IsDirectory;
        }

        if (write.Kind == WriteKind.Delete && Expiry.Contains(write.Lease) && timeMs < Expiry.TimeOf(write.Lease))
        {
            return DoozerErrorCode.BadLease;
        }

        var mayExpire = Expiry.Contains(write.Lease) && StoreFormat() >= 7;
        return write.Kind == WriteKind.Delete || write.Lease.IsNone || _files.ContainsKey(write.Lease.Path) || mayExpire
            ? ValidateControl(write, path, byNode)
            : DoozerErrorCode.LeaseEnded;
    }

    /// <summary>
    /// Validates a control write. Only nodes that registered themselves can vote, and a vote is removed by emptying its file.
    /// </summary>
    private DoozerErrorCode ValidateControl(DoozerWrite write, string path, bool byNode)
    {
        var isDelete = write.Kind == WriteKind.Delete;
        if (IsVote(path))
        {
            var voter = Encoding.UTF8.GetString(write.Value.Span);
            return isDelete ? (Get(path) is { Value.Length: > 0 } ? DoozerErrorCode.VoteNeeded : DoozerErrorCode.None)
                : !write.Lease.IsNone ? DoozerErrorCode.VoteNeeded
                : voter.Length == 0 || _files.ContainsKey($"/ctl/node/{voter}/addr") ? DoozerErrorCode.None
                : DoozerErrorCode.NoMember;
        }

        if (path.Split('/') is not ["", "ctl", "node", var node, ..] parts)
        {
            return path == "/ctl/name" && !byNode ? DoozerErrorCode.Reserved : DoozerErrorCode.None;
        }

        var (isAddress, isFormat) = (parts is [_, _, _, _, "addr"], parts is [_, _, _, _, "format"]);
        if (byNode && (isFormat || (isAddress && !isDelete)) && (isAddress || IsMember(node))
            && (isFormat ? (isDelete ? 2 : ToFormat(Encoding.UTF8.GetString(write.Value.Span))) : FormatOf(node)) < StoreFormat())
        {
            return DoozerErrorCode.Other;
        }

        return byNode
            ? (isAddress && isDelete && Below("/ctl/cal").Any(vote => vote.Value.Value == node) ? DoozerErrorCode.VoteNeeded : DoozerErrorCode.None)
            : (isAddress || isFormat || !(isDelete || _files.ContainsKey($"/ctl/node/{node}/addr")) ? DoozerErrorCode.Reserved : DoozerErrorCode.None);
    }

    private int StoreFormat() => Below("/ctl/node")
        .Where(file => file.Key.EndsWith("/addr", StringComparison.Ordinal))
        .Select(file => FormatOf(file.Key.Split('/')[3]))
        .DefaultIfEmpty(2)
        .Min();

    private bool IsMember(string node) => _files.ContainsKey($"/ctl/node/{node}/addr");

    private int FormatOf(string node) => ToFormat(Get($"/ctl/node/{node}/format")?.Value);

    private static int ToFormat(string? text) => text is null ? 2 : int.Parse(text, CultureInfo.InvariantCulture);

    private bool IsDirectory(string path) => path == "/" || _directories.ContainsKey(path);

    private static IEnumerable<string> Above(string path)
    {
        for (var end = path.LastIndexOf('/'); end > 0; end = path.LastIndexOf('/', end - 1))
        {
            yield return path[..end];
        }
    }
}
