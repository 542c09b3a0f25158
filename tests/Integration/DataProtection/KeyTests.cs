using System.Net;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Xml;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Instances of a web application that share the keys of their cookies.</summary>
[Trait(Tier.Name, Tier.Ci)]
public abstract class KeyTests(SharedCluster shared)
{
    private const string Scheme = "Cookies";
    private readonly string _application = SharedCluster.NewDirectory();

    [Fact]
    public async Task SignIn_AtOneInstance_IsValidAtAnotherAndAfterAllWereReplaced()
    {
        using var browser = new HttpClient(new SocketsHttpHandler { CookieContainer = new CookieContainer() });
        await using (var first = await StartAsync())
        await using (var second = await StartAsync())
        {
            await browser.GetStringAsync(new Uri($"{first.Urls.Single()}/in"));
            Assert.Equal("ann", await browser.GetStringAsync(new Uri($"{second.Urls.Single()}/who")));
        }

        await using var next = await StartAsync();
        Assert.Equal("ann", await browser.GetStringAsync(new Uri($"{next.Urls.Single()}/who")));
    }

    [Fact]
    public async Task Key_RevokedByAnotherInstance_IsRejectedAndItsSuccessorAccepted()
    {
        await using var first = await StartAsync();
        await using var second = await StartAsync();
        var (writer, reader) = (first.Services.GetDataProtector("test"), second.Services.GetDataProtector("test"));
        var old = writer.Protect("old");
        Assert.Equal("old", reader.Unprotect(old));

        first.Services.GetRequiredService<IKeyManager>().RevokeAllKeys(DateTimeOffset.UtcNow);

        // ASP.NET Core reloads for an unknown key just after startup, but never for a known one: only the watch reveals this.
        await shared.Cluster.UntilAsync(
            () => IsRevoked(writer, old) && IsRevoked(reader, old), "an instance still accepts the revoked key");
        var fresh = writer.Protect("new");
        await shared.Cluster.UntilAsync(
            () => Record.Exception(() => reader.Unprotect(fresh)) is null, "the other instance does not know the new key");

        static bool IsRevoked(IDataProtector protector, string data) =>
            Record.Exception(() => protector.Unprotect(data)) is CryptographicException error
            && error.Message.Contains("has been revoked", StringComparison.Ordinal);
    }

    [Fact]
    public async Task DeleteKeys_OneHasExpired_DeletesItWithItsRevocation()
    {
        await using var instance = await StartAsync();
        var keys = (XmlKeyManager)instance.Services.GetRequiredService<IKeyManager>();
        var current = instance.Services.GetDataProtector("test").Protect("data");
        var expired = keys.CreateNewKey(DateTimeOffset.UtcNow.AddDays(-9), DateTimeOffset.UtcNow.AddDays(-8));
        keys.RevokeKey(expired.KeyId);

        Assert.True(keys.DeleteKeys(key => key.ExpirationDate < DateTimeOffset.UtcNow));

        Assert.StartsWith(KeyPath("key-"), (await shared.Client.WalkAsync(KeyPath("*")).SingleAsync()).Path, StringComparison.Ordinal);
        Assert.Equal("data", instance.Services.GetDataProtector("test").Unprotect(current));
    }

    [Fact]
    public async Task KeyFile_CopiedFromTheFileSystem_UnprotectsOldData()
    {
        var folder = Directory.CreateTempSubdirectory();
        var old = DataProtectionProvider.Create(folder, keys => keys.SetApplicationName(_application))
            .CreateProtector("test").Protect("old");
        var key = await File.ReadAllBytesAsync(folder.GetFiles().Single().FullName);
        folder.Delete(recursive: true);
        await shared.Client.CreateAsync(KeyPath("copied"), key);

        await using var instance = await StartAsync();

        Assert.Equal("old", instance.Services.GetDataProtector("test").Unprotect(old));
    }

    [Fact]
    public async Task KeyFile_NotXml_IsNamedInTheError()
    {
        await shared.Client.CreateAsync(KeyPath("notes"), Bytes.Of("plain text"));
        await using var instance = await StartAsync();

        var error = Assert.Throws<XmlException>(() => instance.Services.GetRequiredService<IKeyManager>().GetAllKeys());

        Assert.Contains(KeyPath("notes"), error.Message, StringComparison.Ordinal);
    }

    private string KeyPath(string name) => $"/keys/{DoozerPath.Escape(_application)}/{name}";

    private async Task<WebApplication> StartAsync()
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(shared.Client);
        builder.Services.AddDataProtection().PersistKeysToDoozer(_application);
        builder.Services.AddAuthentication(Scheme).AddCookie(Scheme);
        var instance = builder.Build();
        instance.Urls.Add("http://127.0.0.1:0");
        instance.MapGet("/in", (HttpContext context) =>
            context.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, "ann")], Scheme))));
        instance.MapGet("/who", (HttpContext context) => context.User.Identity?.Name ?? "nobody");
        await instance.StartAsync();
        return instance;
    }
}

public sealed class KeyTestsOverOrleans(OverOrleans shared) : KeyTests(shared), IClassFixture<OverOrleans>;

public sealed class KeyTestsOverTcp(OverTcp shared) : KeyTests(shared), IClassFixture<OverTcp>;
