using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Integration.Tests.Embedding;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests that Data Protection keys follow the encryption of the silo's grain storages.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class KeyEncryptionTests(OverTcp shared) : IClassFixture<OverTcp>
{
    private readonly string _application = SharedCluster.NewDirectory();
    private readonly EncryptionKeys _keys = EncryptionKeys.Parse(EncryptionKeys.Generate());

    [Fact]
    public async Task NewKey_StorageEncrypts_IsEncryptedBesideAReadablePlaintextKey()
    {
        using var before = Build(encrypts: false, _keys);
        var data = before.Services.GetDataProtector("test").Protect("old");
        using var after = Build(encrypts: true, _keys);

        CreateKey(after);

        Assert.Equal((1, 1), await CountFilesAsync());
        Assert.Equal(2, KeysOf(before).GetAllKeys().Count);
        Assert.Equal("old", after.Services.GetDataProtector("test").Unprotect(data));
    }

    [Fact]
    public async Task NewKey_RingHasAnEncryptedKey_IsEncryptedByAnInstanceWithoutTheSetting()
    {
        using var silo = Build(encrypts: true, _keys);
        var data = silo.Services.GetDataProtector("test").Protect("text");
        using var other = Build(encrypts: false, _keys);

        Assert.Equal("text", other.Services.GetDataProtector("test").Unprotect(data));
        CreateKey(other);

        Assert.Equal((0, 2), await CountFilesAsync());
    }

    [Fact]
    public void Ring_EncryptionKeyIsMissing_FailsWithTheKeysId()
    {
        using var silo = Build(encrypts: true, _keys);
        CreateKey(silo);
        using var other = Build(encrypts: false, keys: null);

        var error = Assert.ThrowsAny<InvalidOperationException>(KeysOf(other).GetAllKeys);

        Assert.Contains(_keys.Load()[0].Id, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NewKey_ACertificateProtectsIt_StaysReadableWithoutTheEncryptionKey()
    {
        using var rsa = RSA.Create(2048);
        using var certificate = new CertificateRequest("CN=keys", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var silo = Build(encrypts: true, _keys, keys => keys.ProtectKeysWithCertificate(certificate));

        CreateKey(silo);

        Assert.Equal((1, 0), await CountFilesAsync());
    }

    private static IKeyManager KeysOf(IHost host) => host.Services.GetRequiredService<IKeyManager>();

    private static void CreateKey(IHost host) =>
        KeysOf(host).CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(9));

    private async Task<(int Xml, int Encrypted)> CountFilesAsync()
    {
        var files = await shared.Client.WalkAsync($"/keys/{DoozerPath.Escape(_application)}/*").ToListAsync();
        return (files.Count(file => file.Text.StartsWith('<')), files.Count(file => ValueCodec.IsEncrypted(file.Value.Span)));
    }

    private IHost Build(bool encrypts, EncryptionKeys? keys, Action<IDataProtectionBuilder>? configure = null) =>
        ApplicationSilo.Build(silo =>
        {
            silo.AddDoozerGrainStorageAsDefault(storage => (storage.Encrypt, storage.EncryptionKeys) = (encrypts, keys));
            var protection = silo.Services.AddSingleton(shared.Client).AddDataProtection().PersistKeysToDoozer(_application);
            configure?.Invoke(protection);
        });
}
