using System.Collections.Concurrent;

namespace Orleans.Doozer.StateSerialization;

/// <summary>The lasting claims that a read has confirmed. The application's classes bound their number.</summary>
internal sealed class ProvenClaims : ConcurrentDictionary<Claim, bool>;

/// <summary>The claims of one write. Most states make none that are not proven, and are then not read back.</summary>
internal sealed class Claims(ProvenClaims? proven)
{
    // Claims are counted, because a read may change the order of a set.
    private OrderedDictionary<Claim, int>? _counts;

    public bool NeedProof => _counts is not null;

    public void Add(Claim claim)
    {
        if (claim.IsLasting && proven?.ContainsKey(claim) == true)
        {
            return;
        }

        _counts ??= [];
        _counts[claim] = Count(claim) + 1;
    }

    /// <summary>Refuses the state unless its copy has made the same claims.</summary>
    public void Require(Claims copy, Type root)
    {
        foreach (var (claim, count) in _counts!)
        {
            if (!claim.NeedsOnlyARead && copy.Count(claim) < count)
            {
                throw claim.Refuse(root);
            }
        }

        foreach (var claim in _counts.Keys.Where(claim => claim.IsLasting))
        {
            proven![claim] = true;
        }
    }

    /// <summary>Returns the claim that best explains why a read failed within some members, starting with the innermost.</summary>
    public Claim Blame(IEnumerable<StoredMember> failed)
    {
        var claims = _counts!.Keys.OrderBy(claim => claim.Risk == Risk.ClassName).ToList();
        var related = failed.SelectMany(member => claims.Where(claim => IsSame(claim.Member, member)));
        return related.Concat(claims).First();

        // Reads and writes each have their own description of a member.
        static bool IsSame(StoredMember? first, StoredMember second) => first?.Owner == second.Owner && first.Name == second.Name;
    }

    private int Count(Claim claim) => _counts?.GetValueOrDefault(claim) ?? 0;
}
