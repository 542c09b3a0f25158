using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>One fault with its recovery. The times are timestamps of the machine-wide clock.</summary>
/// <param name="Number">The position, from 0.</param>
/// <param name="Began">The end of the previous round, so that no moment belongs to none.</param>
/// <param name="Before">The <see cref="Member.Status"/> of each storage node before the fault.</param>
internal sealed record Round(int Number, long Began, IReadOnlyList<StatusReport?> Before)
{
    /// <summary>Gets the members that may wait, lose their locks and be declared dead.</summary>
    public List<Member> Victims { get; } = [];

    /// <summary>Gets or sets the end of the outage, if the fault cost the store its majority.</summary>
    public long? MajorityReturned { get; set; }

    public long Injected { get; set; }

    public long Repaired { get; set; }

    public long Recovered { get; set; }

    public long Ended { get; set; }

    /// <summary>Determines whether the fault affected a member at any time in an interval.</summary>
    public bool Affects(Member member, long since, long until) =>
        Victims.Contains(member) && Injected <= until && (member.IsSilo ? Recovered : Repaired) >= since;
}
