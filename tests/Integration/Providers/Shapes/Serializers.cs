using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Newtonsoft.Json;
using Orleans.Serialization;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>Orleans' serializer and its corrected copy, from a silo that is never started.</summary>
internal sealed class Serializers
{
    private static readonly Lazy<Serializers> Shared = new(() => new(_ => { }));

    public Serializers(Action<JsonSerializerSettings> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.UseOrleans(silo => silo.UseLocalhostClustering());
        builder.Services.PostConfigure<OrleansJsonSerializerOptions>(options => configure(options.JsonSerializerSettings));
        Services = builder.Build().Services;
        Orleans = Assert.IsType<JsonGrainStorageSerializer>(Services.GetRequiredService<IGrainStorageSerializer>());
        Corrected = Assert.IsType<StateJson>(StateJson.Correct(Orleans, Services));
    }

    public static Serializers Default => Shared.Value;

    public IServiceProvider Services { get; }

    public JsonGrainStorageSerializer Orleans { get; }

    public StateJson Corrected { get; }

    public Values Values(int number) => new(number, Services.GetRequiredService<IGrainFactory>());

    public T Copy<T>(T state) => Corrected.Deserialize<T>(Corrected.Serialize(state))!;

    /// <summary>Reads what a build whose class was <typeparamref name="TOld"/> has written.</summary>
    public TNew ReadAs<TOld, TNew>(IGrainStorageSerializer writer, TOld state)
    {
        var json = $"{writer.Serialize(state)}".Replace(typeof(TOld).FullName!, typeof(TNew).FullName, StringComparison.Ordinal);
        return Corrected.Deserialize<TNew>(new(Encoding.UTF8.GetBytes(json)))!;
    }
}
