namespace Orleans.Doozer.KeyStore;

/// <summary>Checks the results of a placement policy, which may be an application's code.</summary>
internal static class PlacementValidator
{
    /// <summary>Runs a policy and returns a copy of its placements by store name.</summary>
    /// <exception cref="InvalidOperationException">The result violates the policy's contract.</exception>
    public static Dictionary<string, StorePlacement> Place(IQuorumPlacementPolicy policy, PlacementRequest request)
    {
        var first = Validate(policy.Place(request), request);

        // A policy that uses randomness or keeps state would move votes forever. A second call exposes most such policies.
        var second = Validate(policy.Place(request), request);
        var unstable = request.Stores.FirstOrDefault(store =>
            first[store].Leader != second[store].Leader || !first[store].Acceptors.SequenceEqual(second[store].Acceptors));
        return unstable is null
            ? first
            : throw new InvalidOperationException($"it placed store '{unstable}' differently for the same request");
    }

    private static Dictionary<string, StorePlacement> Validate(
        IReadOnlyList<StorePlacement?>? placements, PlacementRequest request)
    {
        if (placements is null || placements.Count != request.Stores.Count)
        {
            throw new InvalidOperationException(
                $"it returned {placements?.Count ?? 0} placements for {request.Stores.Count} stores");
        }

        var valid = new Dictionary<string, StorePlacement>(StringComparer.Ordinal);
        foreach (var (store, placement) in request.Stores.Zip(placements))
        {
            var acceptors = placement?.Acceptors?.Order().ToList() ?? [];
            var problem = acceptors.Count != request.AcceptorCount
                    ? $"{acceptors.Count} acceptors instead of {request.AcceptorCount}"
                : acceptors.Distinct().Count() != acceptors.Count ? "the same acceptor twice"
                : acceptors.Except(request.Nodes.Select(node => node.Id)).Any() ? "an acceptor that is not a node of the request"
                : !acceptors.Contains(placement!.Leader) ? "a leader that is not one of its acceptors"
                : null;
            valid[store] = problem is null
                ? new(acceptors, placement!.Leader)
                : throw new InvalidOperationException($"it gave store '{store}' {problem}");
        }

        return valid;
    }
}
