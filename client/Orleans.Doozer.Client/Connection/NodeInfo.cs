namespace Orleans.Doozer;

/// <summary>A node's answer to the handshake. The Go doozerd has no cluster ID, and a register no revision.</summary>
internal record NodeInfo(
    string ClusterId, string ClusterName, string Node, Revision? Revision, IReadOnlyList<(string Node, string Address)> Members);
