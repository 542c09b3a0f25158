using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Server;

/// <summary>
/// Decorates the host's lifetime, which alone receives the token of <c>StartAsync</c> before the host constructs its services.
/// A damaged silo waits during that construction.
/// </summary>
internal sealed class StartToken(IServiceProvider services) : IHostLifetime
{
    /// <summary>Gets the token, which <c>StopApplication</c> cancels too, or null if the host has not passed it.</summary>
    public CancellationToken? Token { get; private set; }

    private IHostLifetime Inner => field ??= services.GetServices<IHostLifetime>().Last(other => other is not StartToken);

    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        Token = cancellationToken;
        return Inner.WaitForStartAsync(cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Inner.StopAsync(cancellationToken);
}
