namespace Orleans.Doozer.Clustering;

/// <summary>What a <see cref="HelloRequest"/> means to its receiver. It is derived from the frame, and is not sent.</summary>
internal enum HelloMeaning
{
    /// <summary>The sender only asks for the receiver's identity.</summary>
    Query,

    /// <summary>An Orleans client asks for the <c>ClusterId</c> that it must use.</summary>
    OrleansClient,

    /// <summary>A member of the receiver's cluster reports its current address.</summary>
    AddressReport,

    /// <summary>A member of some cluster has reached an empty node, which can join through it.</summary>
    Invitation,

    /// <summary>A bootstrap candidate asks an empty node for its promise.</summary>
    PromiseRequest,

    /// <summary>A node has the receiver's address on its list, and does not name the receiver's cluster.</summary>
    Probe,
}
