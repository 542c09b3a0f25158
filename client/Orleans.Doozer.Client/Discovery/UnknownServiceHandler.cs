using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer;

/// <summary>
/// Adds the cluster's part to the error for an unknown host. A name without instances falls back to DNS, whose error alone would
/// point in the wrong direction. The resolver cannot fail instead, because it does not know whether the name is a service.
/// </summary>
internal sealed class UnknownServiceHandler(IServiceProvider services) : DelegatingHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var name = request.RequestUri is { IsAbsoluteUri: true } uri ? uri.Host : "";
        try
        {
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (HttpRequestException exception) when (
            exception.HttpRequestError == HttpRequestError.NameResolutionError && Describe(name) is { } cause)
        {
            throw new HttpRequestException(
                exception.HttpRequestError,
                $"{cause}. There is no host of that name either: {exception.Message}",
                exception.InnerException);
        }
    }

    private string? Describe(string name) =>
        services.GetService<IDoozer>() is null ? null : services.GetRequiredService<KnownEndpoints>().DescribeMissing(name);
}
