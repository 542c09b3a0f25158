using System.Collections.Concurrent;
using System.Reflection;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.AspNetCore.DataProtection.XmlEncryption;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Client.Tests;

/// <summary>The Data Protection keys that a load of the key ring creates.</summary>
public sealed class KeyCreationTests : IDisposable
{
    private readonly KeyDirectory _store = (KeyDirectory)DispatchProxy.Create<IDoozer, KeyDirectory>();
    private readonly ObservedTime _time = new();
    private readonly List<ServiceProvider> _instances = [];

    [Fact]
    public void Load_ReadsARevocationThatIsLaterThanItsStart_CreatesAKeyThatOthersAccept()
    {
        var revoker = NewInstance();
        var old = Protector(revoker).Protect("old");
        _store.BeforeNextRead = () => Keys(revoker).RevokeAllKeys(DateTimeOffset.UtcNow);
        var writer = Protector(NewInstance());

        var fresh = writer.Protect("new");

        Assert.Equal("new", Protector(NewInstance()).Unprotect(fresh));
        AssertRevoked(writer, old);
        Assert.Equal(2, Keys(revoker).GetAllKeys().Count);
    }

    [Fact]
    public void Load_MayNotCreateAKeyAndAllAreRevoked_RejectsThemAndTakesTheNextKey()
    {
        var revoker = NewInstance();
        var old = Protector(revoker).Protect("old");
        Keys(revoker).RevokeAllKeys(DateTimeOffset.UtcNow);
        var reader = NewInstance(builder => builder.DisableAutomaticKeyGeneration());

        AssertRevoked(Protector(reader), old);
        Assert.Throws<CryptographicException>(() => Protector(reader).Protect("new"));
        Assert.Single(Keys(revoker).GetAllKeys());

        var fresh = Protector(NewInstance()).Protect("new");
        Assert.Equal("new", Protector(reader).Unprotect(fresh));
    }

    [Theory]
    [InlineData("revocation-0")]
    [InlineData("revocation-z")]
    public void Load_RevocationIsInTheFuture_CreatesNoKeyAndRejectsTheOldOnes(string earlier)
    {
        var revoker = NewInstance();
        var old = Protector(revoker).Protect("old");
        Keys(revoker).RevokeAllKeys(DateTimeOffset.UtcNow);
        _store.Files.TryRemove(_store.Files.Keys.Single(path => path.Contains("revocation", StringComparison.Ordinal)), out var file);
        _store.Files[$"/keys/shop/{earlier}"] = file! with { Path = $"/keys/shop/{earlier}" };
        Keys(revoker).RevokeAllKeys(DateTimeOffset.MaxValue);
        var writer = Protector(NewInstance());

        var error = Assert.Throws<CryptographicException>(() => writer.Protect("new"));

        Assert.Contains("/keys/shop/revocation-9999", error.Message, StringComparison.Ordinal);
        AssertRevoked(writer, old);
        Assert.Single(Keys(revoker).GetAllKeys());
    }

    [Fact]
    public async Task Load_SuccessorCannotBeStored_RejectsTheRevokedKeyAndRetries()
    {
        var revoker = NewInstance();
        var old = Protector(revoker).Protect("old");
        Keys(revoker).RevokeAllKeys(DateTimeOffset.UtcNow);
        _store.IsFull = true;
        var instance = NewInstance();

        var error = Assert.Throws<CryptographicException>(() => Protector(instance).Protect("new"));
        Assert.Contains("the store is full", error.Message, StringComparison.Ordinal);
        AssertRevoked(Protector(instance), old);

        // The watch of this store never starts, so only the retry can create the key.
        _store.IsFull = false;
        var refresher = instance.GetServices<IHostedService>().OfType<BackgroundService>().Single();
        await refresher.StartAsync(default);
        await _time.HasTimer.Task.WaitAsync(TestTimes.Hang);
        _time.Advance(TimeSpan.FromSeconds(5));

        await _store.KeyStoredAfterRefusal.Task.WaitAsync(TestTimes.Hang);
        await refresher.StopAsync(default);
    }

    [Fact]
    public void Load_ClusterFailsAfterTheRevocationWasRead_RejectsTheRevokedKey()
    {
        var revoker = NewInstance();
        var old = Protector(revoker).Protect("old");
        Keys(revoker).RevokeAllKeys(DateTimeOffset.UtcNow);
        _store.ReadsBeforeOutage = 1;

        AssertRevoked(Protector(NewInstance()), old);
    }

    [Fact]
    public void Load_ClusterFailsAfterTheKeyWasStored_KeepsThatKey()
    {
        var instance = NewInstance();
        _store.ReadsBeforeOutage = 2;

        Load(instance, DateTimeOffset.UtcNow);

        Assert.EndsWith(DefaultKey(instance).ToString(), Assert.Single(_store.Files).Key, StringComparison.Ordinal);
    }

    [Fact]
    public void Load_EncryptorFails_RejectsTheRevokedKey()
    {
        var revoker = NewInstance();
        var old = Protector(revoker).Protect("old");
        Keys(revoker).RevokeAllKeys(DateTimeOffset.UtcNow);
        var protector = Protector(NewInstance(builder => builder.AddKeyManagementOptions(
            options => options.XmlEncryptor = new UnreachableVault())));

        AssertRevoked(protector, old);
        Assert.IsType<HttpRequestException>(Assert.Throws<CryptographicException>(() => protector.Protect("new")).InnerException);
    }

    [Fact]
    public void Load_SuccessorOfAnExpiredKeyCannotBeStored_ProtectsWithTheExpiredKey()
    {
        var instance = NewInstance();
        var expired = Keys(instance).CreateNewKey(DateTimeOffset.UtcNow.AddDays(-91), DateTimeOffset.UtcNow.AddDays(-1));
        _store.IsFull = true;

        Assert.Equal(expired.KeyId, DefaultKey(instance));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public void Load_LatestKeyIsRevoked_CreatesOneKeyThatBecomesTheDefault(int activationMinutes)
    {
        var instance = NewInstance();
        var start = DateTimeOffset.UtcNow.AddMinutes(-1);
        Keys(instance).CreateNewKey(start.AddDays(-400), start.AddDays(-310));
        Load(instance, start);
        var revoked = Keys(instance).CreateNewKey(start.AddMinutes(activationMinutes).AddSeconds(1), start.AddDays(90));
        Keys(instance).RevokeKey(revoked.KeyId);

        var used = DefaultKey(instance);

        Assert.Equal(used, DefaultKey(NewInstance()));
        Assert.Equal(4, Keys(instance).GetAllKeys().Count);
        Assert.Equal(used, Keys(instance).GetAllKeys().MaxBy(key => key.ActivationDate)!.KeyId);
    }

    // ASP.NET Core retries a failed decryption for two seconds of real time.
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Load_InstancesCannotDecryptEachOthersKeys_EachCreatesOneKey()
    {
        ServiceProvider[] instances = [NewInstance(ProtectWithOwnCertificate), NewInstance(ProtectWithOwnCertificate)];
        var now = DateTimeOffset.UtcNow;

        Load(instances[0], now);
        Load(instances[1], now.AddSeconds(1));
        Load(instances[0], now.AddSeconds(2));

        Assert.Equal(2, _store.Files.Count);

        static void ProtectWithOwnCertificate(IDataProtectionBuilder builder)
        {
            using var key = RSA.Create(2048);
            var request = new CertificateRequest("CN=shop", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
            builder.ProtectKeysWithCertificate(request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1)));
        }
    }

    [Fact]
    public void Load_RepositoryWasReplaced_DoesNotReadTheCluster()
    {
        var folder = Directory.CreateTempSubdirectory();
        _store.ReadsBeforeOutage = 0;
        var protector = Protector(NewInstance(builder => builder.PersistKeysToFileSystem(folder)));

        Assert.Equal("data", protector.Unprotect(protector.Protect("data")));
        folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("revoked")]
    [InlineData("deleted")]
    [InlineData("expiring")]
    public void Load_OwnLastKeyIsNoLongerEnough_CreatesAnother(string state)
    {
        var instance = NewInstance();
        var now = DateTimeOffset.UtcNow;
        Load(instance, now);
        var first = Assert.Single(Keys(instance).GetAllKeys());
        switch (state)
        {
            case "revoked":
                Keys(instance).RevokeKey(first.KeyId);
                break;
            case "deleted":
                _store.Files.Clear();
                break;
            default:
                now = first.ExpirationDate.AddDays(-1);
                break;
        }

        Load(instance, now.AddSeconds(1));

        Assert.Single(Keys(instance).GetAllKeys(), key => key.KeyId != first.KeyId && !key.IsRevoked);
    }

    public void Dispose() => _instances.ForEach(instance => instance.Dispose());

    private static IKeyManager Keys(IServiceProvider instance) => instance.GetRequiredService<IKeyManager>();

    private static IDataProtector Protector(IServiceProvider instance) => instance.GetDataProtector("test");

    private static Guid DefaultKey(IServiceProvider instance) =>
        instance.GetRequiredService<IKeyRingProvider>().GetCurrentKeyRing().DefaultKeyId;

    private static void AssertRevoked(IDataProtector protector, string data) => Assert.Matches(
        "has been revoked", Assert.Throws<CryptographicException>(() => protector.Unprotect(data)).Message);

    private static void Load(IServiceProvider instance, DateTimeOffset now) =>
        ((ICacheableKeyRingProvider)instance.GetRequiredService<IKeyRingProvider>()).GetCacheableKeyRing(now);

    private ServiceProvider NewInstance(Action<IDataProtectionBuilder>? configure = null)
    {
        var services = new ServiceCollection().AddLogging().AddSingleton((IDoozer)_store).AddSingleton<TimeProvider>(_time);
        var builder = services.AddDataProtection().PersistKeysToDoozer("shop");
        configure?.Invoke(builder);
        _instances.Add(services.BuildServiceProvider());
        return _instances[^1];
    }

    /// <summary>Answers <see cref="IDoozer.SetAsync"/> and <see cref="IDoozer.WalkAsync"/> from memory.</summary>
    public class KeyDirectory : DispatchProxy
    {
        private bool _hasRefused;

        public ConcurrentDictionary<string, DoozerEntry> Files { get; } = new();

        public Action? BeforeNextRead { get; set; }

        public int ReadsBeforeOutage { get; set; } = int.MaxValue;

        public bool IsFull { get; set; }

        public TaskCompletionSource KeyStoredAfterRefusal { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (args is [string path, ReadOnlyMemory<byte> value, ..])
            {
                Store(new(path, value, default));
                return Task.FromResult(default(Revision));
            }

            if (args is [.., CancellationToken token] && targetMethod!.Name == nameof(IDoozer.RevisionAsync))
            {
                return new TaskCompletionSource<Revision>().Task.WaitAsync(token);
            }

            if (ReadsBeforeOutage == 0)
            {
                throw new DoozerUnavailableException("unreachable");
            }

            ReadsBeforeOutage--;
            BeforeNextRead?.Invoke();
            BeforeNextRead = null;
            return Files.Values.OrderBy(file => file.Path, StringComparer.Ordinal).ToAsyncEnumerable();
        }

        private void Store(DoozerEntry file)
        {
            if (IsFull)
            {
                _hasRefused = true;
                throw new DoozerException(DoozerErrorCode.Other, "the store is full");
            }

            Files[file.Path] = file;
            if (_hasRefused)
            {
                KeyStoredAfterRefusal.TrySetResult();
            }
        }
    }

    private sealed class UnreachableVault : IXmlEncryptor
    {
        public EncryptedXmlInfo Encrypt(XElement plaintextElement) => throw new HttpRequestException("the vault is unreachable");
    }
}
