using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>A response that is ready to be sent.</summary>
/// <param name="Response">The response.</param>
/// <param name="HoldsSlot">Whether it counts toward <see cref="DoozerGatewayOptions.MaxOutstanding"/> until it is sent.</param>
/// <param name="Encoded">The encoding of a large response, or null for a small one.</param>
/// <param name="Reservation">The memory of a large response, which the sender releases.</param>
internal readonly record struct OutgoingResponse(
    Response Response, bool HoldsSlot, SplicedMessage? Encoded = null, IDisposable? Reservation = null)
{
    /// <summary>Gets the encoded size, without the frame's header.</summary>
    public int Size { get; } = Encoded?.Length ?? Response.CalculateSize();
}
