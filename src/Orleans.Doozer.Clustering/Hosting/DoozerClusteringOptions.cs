using Orleans.Doozer.Clustering;
using Orleans.Doozer.Security;

namespace Orleans.Hosting;

/// <summary>Configures a silo's role in the membership register.</summary>
public sealed class DoozerClusteringOptions : RegisterNodeOptions
{
    /// <summary>
    /// Gets or sets the maximum number of acceptors: 1, 3 or 5. The register has one acceptor until three silos exist, because
    /// two tolerate no failure. A starting silo becomes an acceptor if there are too few, or replaces one that lost its disk or
    /// has been unresponsive for <see cref="ReplaceAfter"/>. With <c>AddDoozer</c>, the acceptors are the voters of the
    /// default store instead, unless this property is set to another number.
    /// </summary>
    public int Acceptors
    {
        get => ExplicitAcceptors ?? 3;
        set => ExplicitAcceptors = value;
    }

    internal int? ExplicitAcceptors { get; set; }

    /// <summary>
    /// Gets or sets how long an acceptor must be unresponsive before it is replaced. The default is one minute. A silo that
    /// starts at an acceptor's address replaces it immediately.
    /// </summary>
    public TimeSpan ReplaceAfter { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>Gets the options for detecting silos that were killed.</summary>
    public DoozerTableOptions Table { get; } = new();

    /// <summary>Gets or sets the credentials in the environment of the process, which the register never adopts.</summary>
    internal IdentitySettings EnvironmentCredentials { get; set; } = IdentitySettings.FromEnvironment();

    /// <summary>Gets or sets whether the operator has allowed ports without authentication beside protected ones.</summary>
    internal bool AcceptsInsecure { get; set; }
}
