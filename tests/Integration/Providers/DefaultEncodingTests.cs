using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Integration.Tests;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests when a storage compresses without being told to.</summary>
public sealed class DefaultEncodingTests
{
    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(null, false, true)]
    [InlineData(null, true, false)]
    [InlineData(true, true, true)]
    [InlineData(false, false, false)]
    public async Task State_IsWritten_IsCompressedUnlessEncryptedAndAProgramDecodesIt(bool? compress, bool encrypt, bool isSmall)
    {
        var keys = EncryptionKeys.Parse(EncryptionKeys.Generate());
        var text = new string('x', 10_000);
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, options => options.ConfigureSilo = silo => silo.AddDoozerGrainStorage("carts", Configure));

        await cluster.Node(0).Silo.ServiceProvider.GetRequiredKeyedService<IGrainStorage>("carts")
            .WriteStateAsync("state", GrainId.Parse("cart/1"), new GrainState<string>(text));

        var file = await cluster.Client.WalkAsync("/grain/*/carts/*/*").SingleAsync();
        Assert.Equal(isSmall, file.Value.Length < text.Length);
        Assert.Equal($"\"{text}\"", Encoding.UTF8.GetString(file.DecodeValue(keys).Span));

        void Configure(DoozerGrainStorageOptions storage)
        {
            storage.Compress = compress;
            storage.Encrypt = encrypt;
            storage.EncryptionKeys = keys;
        }
    }

    [Fact]
    public void Options_AreBoundToASectionWithoutCompress_KeepTheDefault()
    {
        var options = new ConfigurationBuilder().AddCommandLine(["Store=default"]).Build().Get<DoozerGrainStorageOptions>();

        Assert.Null(options!.Compress);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(20_000, null, false)]
    [InlineData(20_000, true, true)]
    [InlineData(900_000, null, true)]
    public async Task State_HasRandomBytes_IsCompressedOnRequestOrIfItMayNotFit(int length, bool? compress, bool isCompressed)
    {
        var photo = new byte[length];
        new Random(length).NextBytes(photo);
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, options => options.ConfigureSilo = silo => silo.AddDoozerGrainStorage("photos", Configure));

        await cluster.Node(0).Silo.ServiceProvider.GetRequiredKeyedService<IGrainStorage>("photos")
            .WriteStateAsync("state", GrainId.Parse("photo/1"), new GrainState<byte[]>(photo));

        var file = await cluster.Client.WalkAsync("/grain/*/photos/*/*").SingleAsync();
        Assert.Equal(isCompressed, ValueCodec.IsCompressed(file.Value.Span));

        void Configure(DoozerGrainStorageOptions storage) => storage.Compress = compress;
    }

    [Fact]
    public void DecodeValue_ValueIsDamaged_NamesItsPath()
    {
        var file = new DoozerEntry("/grain/state", "doozer:gzip:junk"u8.ToArray(), new(1));

        Assert.Contains(file.Path, Assert.Throws<FormatException>(() => file.DecodeValue()).Message, StringComparison.Ordinal);
    }
}
