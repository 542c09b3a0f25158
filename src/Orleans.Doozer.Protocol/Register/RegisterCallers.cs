namespace Orleans.Doozer.Clustering;

/// <summary>The reserved node IDs in a hello to a membership register.</summary>
internal static class RegisterCallers
{
    /// <summary>
    /// Asks for Orleans' <c>ClusterId</c> in place of the register's name. The two differ if an application sets the former in
    /// code. Released nodes reject an unknown field, but accept any node ID.
    /// </summary>
    public const string OrleansClient = "orleans-client";
}
