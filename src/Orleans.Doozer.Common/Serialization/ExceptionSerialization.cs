using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Orleans.Doozer;

/// <summary>
/// Lets Orleans send every exception of these libraries. Any of them can end a call or be another's cause, and by default
/// Orleans fails to send a response whose exception has no generated serializer.
/// </summary>
internal static class ExceptionSerialization
{
    /// <summary>Enables Orleans' general exception codec, whose output earlier releases can read as well.</summary>
    public static void AddTo(IServiceCollection services) =>
        services.Configure<ExceptionSerializationOptions>(options => options.SupportedNamespacePrefixes.Add("Orleans.Doozer"));
}
