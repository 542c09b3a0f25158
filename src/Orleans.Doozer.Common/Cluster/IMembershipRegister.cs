namespace Orleans.Doozer;

/// <summary>Lets a silo's store move the membership register to its voters.</summary>
internal interface IMembershipRegister
{
    /// <summary>Gets this silo's ID and address in the register. The ID can differ from that of the store's node.</summary>
    (string Id, string Address) Self { get; }

    /// <summary>Gets the acceptors as this silo knows them.</summary>
    IReadOnlyList<(string Id, string Address)> Acceptors { get; }

    /// <summary>Gets the number of acceptors if the application has set it.</summary>
    int? AcceptorCount { get; }

    /// <summary>Gets whether the silos choose the acceptors themselves unless <see cref="FollowsStore"/> is set.</summary>
    bool HasOwnRule { get; }

    bool FollowsStore { get; set; }

    /// <summary>Updates <see cref="Acceptors"/> with a linearizable read.</summary>
    Task RefreshAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Asks members for the current acceptors if a known one is unresponsive. All acceptors may have been replaced between two of
    /// this silo's reads.
    /// </summary>
    Task FindAcceptorsAsync(IEnumerable<string> addresses, CancellationToken cancellationToken);

    Task SetAcceptorsAsync(IReadOnlyList<(string Id, string Address)> acceptors, CancellationToken cancellationToken);
}
