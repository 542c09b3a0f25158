using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Access;
using static Orleans.Doozer.Gateway.Tests.Support.Messages;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Tests authentication with secrets.</summary>
public sealed class AccessTests
{
    /// <summary>
    /// Given the read-write and read-only secrets and the secret sent (null: no ACCESS request), checks acceptance and read and
    /// write permission. The rules are the original Doozer's, quirks included: a read-only secret alone protects nothing.
    /// </summary>
    [Theory]
    [InlineData("", "", null, true, true, true)]
    [InlineData("", "", "", true, true, true)]
    [InlineData("", "", "x", false, true, true)]
    [InlineData(null, null, null, true, true, true)]
    [InlineData("rw", "", null, true, true, false)]
    [InlineData("rw", "", "", true, true, false)]
    [InlineData("rw", "", "x", false, true, false)]
    [InlineData("rw", "", "rw", true, true, true)]
    [InlineData("", "ro", null, true, true, true)]
    [InlineData("", "ro", "ro", true, true, true)]
    [InlineData("rw", "ro", null, true, false, false)]
    [InlineData("rw", "ro", "", false, false, false)]
    [InlineData("rw", "ro", "x", false, false, false)]
    [InlineData("rw", "ro", "ro", true, true, false)]
    [InlineData("rw", "ro", "rw", true, true, true)]
    [InlineData("rw", "ro", "rw ", false, false, false)]
    [InlineData("same", "same", "same", true, true, true)]
    public async Task Secrets_Matrix_MatchesDoozerd(
        string? readWrite, string? readOnly, string? sent, bool accepted, bool reads, bool writes)
    {
        await using var host = await GatewayHost.StartAsync(options =>
        {
            options.ReadWriteSecret = readWrite;
            options.ReadOnlySecret = readOnly;
        });
        await using var client = await host.ConnectAsync();
        if (sent is not null)
        {
            Same(accepted ? Answer() : Denied(), await client.CallAsync(Access(sent)));
        }

        foreach (var verb in new[] { DoozerVerb.Get, DoozerVerb.Stat, DoozerVerb.GetDirectory, DoozerVerb.Walk, DoozerVerb.Wait })
        {
            var answer = await client.CallAsync(Ask(verb, verb == DoozerVerb.GetDirectory ? "/ctl" : "/ctl/name", 1, 0));
            Assert.Equal((verb, reads), (verb, answer.ErrDetail != "permission denied"));
        }

        foreach (var verb in new[] { DoozerVerb.Set, DoozerVerb.Delete, DoozerVerb.Nop })
        {
            var answer = await client.CallAsync(Ask(verb, "/f", -1));
            Assert.Equal((verb, writes), (verb, answer.ErrDetail != "permission denied"));
        }

        Assert.True((await client.CallAsync(Ask(DoozerVerb.Revision))).HasRev);
        Assert.True((await client.CallAsync(Ask(DoozerVerb.Self))).HasValue);
    }

    [Theory]
    [InlineData(DoozerVerb.Get)]
    [InlineData(DoozerVerb.GetDirectory)]
    [InlineData(DoozerVerb.Walk)]
    [InlineData(DoozerVerb.Wait)]
    [InlineData(DoozerVerb.Set)]
    [InlineData(DoozerVerb.Delete)]
    [InlineData(DoozerVerb.Nop)]
    [InlineData(DoozerVerb.Status)]
    [InlineData(DoozerVerb.Transaction)]
    [InlineData(DoozerVerb.Lease)]
    public async Task Verb_NotAllowed_IsDeniedBeforeOtherValidation(int verb)
    {
        await using var host = await GatewayHost.StartAsync(WithSecrets);
        host.Store.HasJoined = false;
        await using var client = await host.ConnectAsync();

        Same(verb < DoozerVerb.Status ? Denied() : WithReason(Denied(), DoozerErrorCode.AccessDenied), await client.CallAsync(Ask(verb)));
    }

    [Fact]
    public async Task Access_Pipelined_AppliesToSubsequentRequests()
    {
        await using var host = await GatewayHost.StartAsync(WithSecrets);
        await using var client = await host.ConnectAsync();
        await client.SendAsync(Get("/f", tag: 1), Access("ro", tag: 2), Get("/f", tag: 3));
        var answers = new[] { await client.ReceiveAsync(), await client.ReceiveAsync(), await client.ReceiveAsync() };

        Same(Denied(tag: 1), answers.Single(answer => answer.Tag == 1));
        Same(Answer(rev: 0, value: "", tag: 3), answers.Single(answer => answer.Tag == 3));
    }

    [Fact]
    public async Task Access_WrongSecretAfterCorrectOne_KeepsThePermissions()
    {
        await using var host = await GatewayHost.StartAsync(WithSecrets);
        await using var client = await host.ConnectAsync();
        await client.CallAsync(Access("rw"));
        Same(Answer(), await client.CallAsync(Access("ro")));
        Same(Denied(), await client.CallAsync(Access("x")));

        Same(Answer(rev: 7), await client.CallAsync(Set("/f", "v")));
    }

    [Fact]
    public async Task Access_TooManyFailures_ClosesTheConnectionAfterTheResponse()
    {
        await using var host = await GatewayHost.StartAsync(options =>
        {
            WithSecrets(options);
            options.MaxFailedAccess = 3;
        });
        await using var client = await host.ConnectAsync();
        await client.SendAsync([.. Enumerable.Range(0, 3).Select(tag => Access("guess", tag)), Access("rw", 9)]);

        for (var tag = 0; tag < 3; tag++)
        {
            Same(Denied(tag), await client.ReceiveAsync());
        }

        Assert.Null(await client.TryReceiveAsync());
    }

    [SkippableFact]
    public async Task Access_AfterManyWrongSecretsFromOneAddress_ThrottlesOnlyThatAddress()
    {
        Skip.If(OperatingSystem.IsMacOS(), "macOS has only one IPv4 loopback address");
        var time = new FakeTimeProvider();
        await using var host = await GatewayHost.StartAsync(
            WithSecrets, services: services => services.AddKeyedSingleton<TimeProvider>(DoozerClock.ServiceKey, time));
        for (var guesses = 0; guesses < AuthenticationThrottle.FailuresPerSecond; guesses += 4)
        {
            await using var guesser = await host.ConnectAsync();
            for (var tag = 0; tag < 4; tag++)
            {
                Same(Denied(tag), await guesser.CallAsync(Access("guess", tag)));
            }
        }

        await using var client = await host.ConnectAsync();
        var answer = client.CallAsync(Access("rw"));

        // Several addresses are used because two addresses may share a throttle queue.
        var others = new List<RawClient>();
        for (var i = 2; i < 6; i++)
        {
            others.Add(await RawClient.ConnectAsync(host.Address, socket => socket.Bind(new IPEndPoint(IPAddress.Parse($"127.0.0.{i}"), 0))));
        }

        Same(Answer(), await await Task.WhenAny(others.Select(other => other.CallAsync(Access("rw")))));
        Assert.False(answer.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(1));
        Same(Answer(), await answer);
        foreach (var other in others)
        {
            await other.DisposeAsync();
        }
    }

    [Fact]
    public async Task Access_Refused_IsInTheAuditTrail()
    {
        using var log = new LogLines();
        await using var host = await GatewayHost.StartAsync(WithSecrets, services: services => services.AddSingleton<ILoggerProvider>(log));
        await using var client = await host.ConnectAsync();
        await client.CallAsync(Access("guess"));
        await client.CallAsync(Set("/ctl/name", "mine"));

        Assert.Equal(
            ["127.0.0.1 was refused: a wrong secret", "127.0.0.1 was refused: a write to /ctl/name"],
            log.Of("Orleans.Doozer.Audit"));
    }

    [Fact]
    public async Task Frame_LargeFromClientWithoutWritePermission_IsNotRead()
    {
        await using var host = await GatewayHost.StartAsync(WithSecrets);
        await using var client = await host.ConnectAsync();
        await client.SendBytesAsync([0, 1, 0, 1]);

        var refusal = await client.ReceiveAsync();

        Same(Error(DoozerErrorCode.Other, refusal.ErrDetail, tag: null), refusal);
        Assert.Matches("length 65537;.* 65536 bytes", refusal.ErrDetail);
    }

    private static void WithSecrets(DoozerGatewayOptions options)
    {
        options.ReadWriteSecret = "rw";
        options.ReadOnlySecret = "ro";
    }
}
