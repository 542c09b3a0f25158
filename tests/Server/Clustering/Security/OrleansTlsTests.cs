using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Connections.Security;
using Orleans.Doozer.Hosting;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering.Tests.Security;

/// <summary>Orleans' own connections, between silos and from its clients.</summary>
public sealed class OrleansTlsTests
{
    [Fact]
    public void Handshake_OfAnIdlePeer_TimesOutAfterTenSeconds()
    {
        var options = OrleansTls.For(ClusterIdentity.FromSecret(ClusterSecret.Create()));

        Assert.Equal(TimeSpan.FromSeconds(10), options.HandshakeTimeout);
    }

    [Fact]
    public void Section_WithASecretFile_HasAnIdentityThatFollowsIt()
    {
        using var scratch = new ScratchDirectory();
        var secret = ClusterSecret.Create();
        File.WriteAllText(scratch.Below("secret"), secret);
        var section = new ConfigurationBuilder().AddInMemoryCollection().Build().GetSection("Orleans:Clustering");
        section["SecretFile"] = scratch.Below("secret");

        var identity = new ClusteringSection(section).ReadIdentity();

        Assert.Equal(secret, identity?.Secret);
        using var registration = identity!.WhileSecret(secret, () => { });
        Assert.NotNull(registration);
    }

    [Fact]
    public async Task Connection_SecretRevoked_Closes()
    {
        var (old, next, file) = (ClusterSecret.Create(), ClusterSecret.Create(), Path.GetTempFileName());
        File.WriteAllText(file, $"{next}\n{old}");
        var time = new FakeTimeProvider();
        var connections = new ConnectionBuilder(new ServiceCollection().BuildServiceProvider());
        OrleansTls.AbortWhenUntrusted(ClusterIdentity.FromSecretFile(file, time), connections);
        connections.Run(connection => Task.Delay(Timeout.Infinite, connection.ConnectionClosed).ContinueWith(_ => { }, TaskScheduler.Default));
        var serve = connections.Build();
        var (stays, goes) = (serve(Open(next)), serve(Open(old)));

        File.WriteAllText(file, next);
        time.Advance(TimeSpan.FromSeconds(1));

        await goes.WaitAsync(TestTimes.Hang);
        Assert.False(stays.IsCompleted);
        File.Delete(file);
    }

    private static DefaultConnectionContext Open(string secret)
    {
        var connection = new DefaultConnectionContext();
        connection.Features.Set<ITlsConnectionFeature>(new Shown
        {
            RemoteCertificate = ClusterIdentity.FromSecret(secret).ForServer().ServerCertificateContext!.TargetCertificate,
        });
        return connection;
    }

    private sealed class Shown : ITlsConnectionFeature
    {
        public X509Certificate2? RemoteCertificate { get; set; }

        public Task<X509Certificate2?> GetRemoteCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(RemoteCertificate);
    }
}
