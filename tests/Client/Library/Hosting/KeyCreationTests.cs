using System.Collections.Concurrent;
using System.Reflection;
using System.Security.Cryptography;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Client.Tests;

/// <summary>The Data Protection keys that a load of the key ring creates.</summary>
public sealed class KeyCreationTests : IDisposable
{
    private readonly KeyDirectory _store = (KeyDirectory)DispatchProxy.Create<IDoozer, KeyDirectory>();
    private readonly List<ServiceProvider> _instances = [];

    [Theory]
    [InlineData(0)]
    [InlineData(240)]
    public void Load_ReadsARevocationThatIsLaterThanItsStart_CreatesAKeyThatOthersAccept(int secondsAhead)
    {
        var revoker = NewInstance();
        var old = Protector(revoker).Protect("old");
        _store.BeforeNextRead = () => Keys(revoker).RevokeAllKeys(DateTimeOffset.UtcNow.AddSeconds(secondsAhead));
        var writer = Protector(NewInstance());

        var fresh = writer.Protect("new");

        Assert.Equal("new", Protector(NewInstance()).Unprotect(fresh));
        Assert.Throws<CryptographicException>(() => writer.Unprotect(old));
        Assert.Equal(2, Keys(revoker).GetAllKeys().Count);
    }

    [Theory]
    [InlineData("2999-01-01T00:00:00Z")]
    [InlineData("9999-12-31T23:59:59Z")]
    public void Load_RevocationIsFarAhead_CreatesNoKeyAndRejectsTheOldOnes(string date)
    {
        var revoker = NewInstance();
        var old = Protector(revoker).Protect("old");
        Keys(revoker).RevokeAllKeys(DateTimeOffset.Parse(date, null));
        Keys(revoker).RevokeAllKeys(DateTimeOffset.UtcNow);
        var writer = Protector(NewInstance());

        var error = Assert.Throws<CryptographicException>(() => writer.Protect("new"));

        Assert.Contains($"/keys/shop/revocation-{date[..4]}", error.Message, StringComparison.Ordinal);
        Assert.Throws<CryptographicException>(() => writer.Unprotect(old));
        Assert.Single(Keys(revoker).GetAllKeys());
    }

    [Fact]
    public void Load_NewKeyDoesNotBecomeTheDefault_CreatesNoFurtherKey()
    {
        var instance = NewInstance();
        var now = DateTimeOffset.UtcNow;
        var preferred = Keys(instance).CreateNewKey(now.AddMinutes(4), now.AddDays(90));
        Keys(instance).RevokeKey(preferred.KeyId);

        Load(instance, now);
        Load(instance, now.AddSeconds(1));

        Assert.Equal(2, Keys(instance).GetAllKeys().Count);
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

    private static void Load(IServiceProvider instance, DateTimeOffset now) =>
        ((ICacheableKeyRingProvider)instance.GetRequiredService<IKeyRingProvider>()).GetCacheableKeyRing(now);

    private ServiceProvider NewInstance()
    {
        var services = new ServiceCollection().AddLogging().AddSingleton((IDoozer)_store);
        services.AddDataProtection().PersistKeysToDoozer("shop");
        _instances.Add(services.BuildServiceProvider());
        return _instances[^1];
    }

    /// <summary>Answers <see cref="IDoozer.SetAsync"/> and <see cref="IDoozer.WalkAsync"/> from memory.</summary>
    public class KeyDirectory : DispatchProxy
    {
        public ConcurrentDictionary<string, DoozerEntry> Files { get; } = new();

        public Action? BeforeNextRead { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (args is [string path, ReadOnlyMemory<byte> value, ..])
            {
                Files[path] = new(path, value, default);
                return Task.FromResult(default(Revision));
            }

            BeforeNextRead?.Invoke();
            BeforeNextRead = null;
            return Files.Values.ToAsyncEnumerable();
        }
    }
}
