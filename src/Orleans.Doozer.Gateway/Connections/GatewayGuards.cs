using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>The limits and the audit trail that all connections share, so that no client can harm the others.</summary>
/// <param name="Throttle">Throttles clients that send wrong secrets.</param>
/// <param name="AddressWaits">Counts waiting requests per address.</param>
/// <param name="TokenWaits">Counts waiting requests per access token, which many clients may share.</param>
/// <param name="Audit">Records writes and rejected clients.</param>
internal sealed record GatewayGuards(
    AuthenticationThrottle Throttle, AddressCounts AddressWaits, AddressCounts TokenWaits, AuditTrail Audit)
{
    public GatewayGuards(DoozerGatewayOptions options, AuditTrail audit, TimeProvider clock)
        : this(new(clock), new(options.MaxWaitingOfAddress), new(options.MaxWaitingOfToken), audit)
    {
    }

    /// <summary>Gets the memory for requests and responses.</summary>
    public TransferBudget Transfers { get; init; } = TransferBudget.Process;

    /// <summary>Gets the encoder of watches' pages, whose recent changes all connections reuse.</summary>
    public PageEncoder Pages { get; } = new();
}
