using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Tests the encoding of stored votes and peer messages, including corrupt and foreign input.</summary>
public sealed class EncodingTests
{
    private static readonly RegisterPeer Peer = new(NodeId.Parse("A"), "a:1");

    [Fact]
    public void Votes_EncodedAndDecoded_AreTheSame()
    {
        var bytes = RegisterVotesCodec.Encode(Votes());

        var back = RegisterVotesCodec.Decode(bytes);

        Assert.Equal(bytes, RegisterVotesCodec.Encode(back));
        Assert.Equal(("C", "name", 7L), (back.ClusterId, back.ClusterName, back.Promised.Round));
        Assert.Equal(new SiloTime("S1", 3), Assert.Single(back.Accepted!.Rows["S9"].Suspects!.Value));
        Assert.Null(back.Accepted.Rows["S8"].Suspects);
        Assert.Null(back.Accepted.Rows["S8"].RoleName);
        Assert.Same(StringComparer.Ordinal, back.Accepted.Rows.KeyComparer);
    }

    [Fact]
    public void Votes_AnyByteFlippedOrTruncated_AreRejected()
    {
        var bytes = RegisterVotesCodec.Encode(Votes());
        for (var at = 0; at < bytes.Length; at++)
        {
            var flipped = bytes.ToArray();
            flipped[at] ^= 0x40;
            Assert.Throws<InvalidDataException>(() => RegisterVotesCodec.Decode(flipped));
            Assert.Throws<InvalidDataException>(() => RegisterVotesCodec.Decode(bytes.AsSpan(0, at)));
        }
    }

    [Fact]
    public void Votes_OfVersion1_AreRead()
    {
        // Saved by the first of three nodes of commit e18b6ce.
        var bytes = Convert.FromBase64String("""
            ARAAAABWMktPTkI0TkxZNTdRQ1M1IAAAADNkMGRkZGNlNTZjYWQyODk5OWVkZTdjNmMyMjg3NWZjBQAAAGxvY2FsFAAAAAAAAAAQAAAAVVhERkZaWlBO
            UkVJTERXNRQAAAAAAAAAEAAAAFVYREZGWlpQTlJFSUxEVzUBDAAAAAAAAAAKAAAAAgAAADEyBAAAABkAAAAxMjcuMC4wLjE6MTczMTFAMTU3MjQ2OTky
            AQAAADIDAAAAEAAAAFYyS09OQjROTFk1N1FDUzUCAAAAdm0HAAAAZG9vemVyZK9qAAAAAAAAAAAAAMJcidbgYt8Iht4x1+Bi3wgBAAAAABkAAAAxMjcu
            MC4wLjE6MTczMTJAMTU3MjQ2OTk0AQAAADQDAAAAEAAAAENHNUNTRE00VzVNNkhYV1UCAAAAdm0HAAAAZG9vemVyZLBqAAAAAAAAAAAAAGw/49fgYt8I
            mw3s2OBi3wgBAAAAABkAAAAxMjcuMC4wLjE6MTczMTNAMTU3MjQ2OTk3AgAAADEwBgAAABAAAABVWERGRlpaUE5SRUlMRFc1AgAAAHZtBwAAAGRvb3pl
            cmSxagAAAAAAAAAAAAAh1pXZ4GLfCB0pL+LgYt8IAQEAAAAZAAAAMTI3LjAuMC4xOjE3MzEzQDE1NzI0Njk5Nx0pL+LgYt8IGQAAADEyNy4wLjAuMTox
            NzMxM0AxNTcyNDcwMTMCAAAAMTIDAAAAEAAAAFVYREZGWlpQTlJFSUxEVzUCAAAAdm0HAAAAZG9vemVyZLFqAAAAAAAAAAAAACV6CuPgYt8I3iWA5OBi
            3wgBAAAAAAMAAAAAAAAAAwAAABAAAABDRzVDU0RNNFc1TTZIWFdVDwAAADEyNy4wLjAuMToyMjMxMhAAAABVWERGRlpaUE5SRUlMRFc1DwAAADEyNy4w
            LjAuMToyMjMxMxAAAABWMktPTkI0TkxZNTdRQ1M1DwAAADEyNy4wLjAuMToyMjMxMQwAAACxOqdbxn3zoG9RyulmmnOR/631bG+g0EsCQiIfuTDn2fmf
            NbT73lphZVYoQ/G6e7zD7taiQQhCYzxfvSp+meNW705J3QlNJBWQRM4T1/63zlqZ4ogt7gL4XSuDSi459soDAAAAEAAAAENHNUNTRE00VzVNNkhYV1UP
            AAAAMTI3LjAuMC4xOjIyMzEyEAAAAFVYREZGWlpQTlJFSUxEVzUPAAAAMTI3LjAuMC4xOjIyMzEzEAAAAFYyS09OQjROTFk1N1FDUzUPAAAAMTI3LjAu
            MC4xOjIyMzExAwAAAAAAAAB6dH00e32bVg==
            """);

        var votes = RegisterVotesCodec.Decode(bytes);

        Assert.Equal(("V2KONB4NLY57QCS5", "3d0dddce56cad28999ede7c6c22875fc", "local"),
            (votes.Node.Value, votes.ClusterId, votes.ClusterName));
        Assert.Equal(["127.0.0.1:22312", "127.0.0.1:22313", "127.0.0.1:22311"],
            votes.Accepted!.Acceptors.Select(peer => peer.Address));
        Assert.Equal([27311, 27312, 27313], votes.Accepted.Rows.Values.Select(row => row.ProxyPort).Distinct());
        Assert.Equal(votes.Accepted.AcceptorsVersion, votes.KnownVersion);
        Assert.Equal(votes.Promised, RegisterVotesCodec.Decode(RegisterVotesCodec.Encode(votes)).Promised);
        bytes[100] ^= 1;
        Assert.Throws<InvalidDataException>(() => RegisterVotesCodec.Decode(bytes));
    }

    [Fact]
    public void Votes_OfAnUnknownVersion_AreRefusedWithTheRemedy()
    {
        byte[] votes = [3, 1, 0, 0, 0, (byte)'A', .. new byte[80]];

        var refusal = Assert.Throws<InvalidDataException>(() => RegisterVotesCodec.Decode(votes));

        Assert.Contains("are of version 3", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("empty data directory", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task MemoryStorage_SavedVotes_AreLoaded()
    {
        var storage = new MemoryRegisterStorage();
        Assert.Null(storage.Load());

        await storage.SaveAsync(Votes(), default);

        Assert.Equal("C", storage.Load()!.ClusterId);
    }

    [Fact]
    public async Task Messages_OfEveryKind_RoundTrip()
    {
        var (ballot, state) = (new Ballot(7, Peer.Node), Votes().Accepted!);
        RegisterRequest[] requests =
        [
            new PrepareRequest(ballot), new AcceptRequest(ballot, state), new QueryRequest(5), new HelloRequest(Peer.Node, "a:1"),
            new HeartbeatRequest([new SiloTime("S1", 3)]), new ReadRequest(),
        ];
        RegisterReply[] replies =
        [
            new PromiseReply(ballot, Ballot.Zero, null), new AcceptedReply(ballot), new RefusedReply(ballot, ballot),
            new HoldingReply(5, ballot, state), new RejectedReply("no"), new WelcomeReply("C", "name", Peer.Node, 3, [Peer], -4), new AliveReply([]), new ReadReply(state),
        ];
        foreach (var request in requests)
        {
            var frame = await FrameAsync(request);
            var back = await ReadAsync(frame);
            Assert.Equal(("C", Peer.Node, request.GetType()), (back.ClusterId, back.To, back.Request.GetType()));
            Assert.Equal(frame, await FrameAsync(back.Request));
        }

        foreach (var reply in replies)
        {
            var json = JsonSerializer.Serialize(reply, RegisterJson.Default.RegisterReply);
            var back = JsonText.Read(Encoding.UTF8.GetBytes(json), RegisterJson.Default.RegisterReply);
            Assert.Equal(reply.GetType(), back.GetType());
            Assert.Equal(json, JsonSerializer.Serialize(back, RegisterJson.Default.RegisterReply));
        }
    }

    [Theory]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("""{"ClusterId":"C","To":"A"}""")]
    [InlineData("""{"ClusterId":"C","To":"A","Request":null}""")]
    [InlineData("""{"ClusterId":null,"To":"A","Request":{"$type":"read"}}""")]
    [InlineData("""{"ClusterId":"C","To":"no/node","Request":{"$type":"read"}}""")]
    [InlineData("""{"ClusterId":"C","To":7,"Request":{"$type":"read"}}""")]
    [InlineData("""{"ClusterId":"C","To":"A","Request":{}}""")]
    [InlineData("""{"ClusterId":"C","To":"A","Request":{"$type":"System.IO.FileInfo, System.Runtime"}}""")]
    [InlineData("""{"ClusterId":"C","To":"A","Request":{"$type":"read","More":1}}""")]
    [InlineData("""{"ClusterId":"C","To":"A","Request":{"$type":"heartbeat","Alive":null}}""")]
    [InlineData("""{"ClusterId":"C","To":"A","Request":{"$type":"heartbeat","Alive":[null]}}""")]
    [InlineData("""{"ClusterId":"C","To":"A","Request":{"$type":"heartbeat","Alive":[{"Ticks":1}]}}""")]
    public async Task Request_Malformed_IsRejected(string json) =>
        await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(Frame([0xD2, 2, .. Encoding.UTF8.GetBytes(json)])));

    [Fact]
    public async Task Request_WithALongUnknownField_IsRejectedWithAShortMessage()
    {
        var json = $$"""{"ClusterId":"C","To":"A","{{new string('<', 100_000)}}":1}""";

        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(Frame([0xD2, 2, .. Encoding.UTF8.GetBytes(json)])));

        Assert.InRange(refusal.Message.Length, 1, 500);
    }

    [Theory]
    [InlineData("\"Acceptors\":[{\"Node\":\"A\",\"Address\":\"a:1\"}]", "\"Acceptors\":[]")]
    [InlineData("\"Acceptors\":[{\"Node\":\"A\",\"Address\":\"a:1\"}]", "\"Acceptors\":[null]")]
    [InlineData("\"Rows\":[", "\"Rows\":[null,")]
    [InlineData("\"Rows\":[", "\"Rows\":{},\"Recent\":[")]
    [InlineData("\"TableEtag\":\"0\",", "")]
    public async Task Accept_OfADamagedValue_IsRefused(string good, string bad)
    {
        var frame = Encoding.Latin1.GetString((await FrameAsync(new AcceptRequest(new Ballot(7, Peer.Node), Votes().Accepted!)))[4..]);
        Assert.Contains(good, frame, StringComparison.Ordinal);

        var damaged = Frame(Encoding.Latin1.GetBytes(frame.Replace(good, bad, StringComparison.Ordinal)));

        await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(damaged));
    }

    [Fact]
    public async Task Frame_WithRandomBytesChanged_IsEitherDecodedOrRejected()
    {
        var (random, refused) = (new Random(1), 0);
        var good = await FrameAsync(new AcceptRequest(new Ballot(7, Peer.Node), Votes().Accepted!));
        for (var run = 0; run < 2000; run++)
        {
            var bytes = good.ToArray();
            for (var change = random.Next(1, 4); change > 0; change--)
            {
                bytes[random.Next(4, bytes.Length)] = (byte)random.Next(256);
            }

            if (await Record.ExceptionAsync(() => ReadAsync(bytes)) is { } exception)
            {
                Assert.IsType<InvalidDataException>(exception);
                refused++;
            }
        }

        Assert.InRange(refused, 500, 2000);
    }

    [Fact]
    public async Task Listener_FrameOfVersion1_ReportsBothVersions()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(cluster.Nodes[0].Address));
        await client.GetStream().WriteAsync(Frame([0xD2, 1, 1, .. new byte[16]]));

        var answer = new MemoryStream();
        await client.GetStream().CopyToAsync(answer).WaitAsync(TestTimes.Hang);

        // A version 1 node reads the marker and the version, and logs the mismatch.
        Assert.Equal([0xD2, 2], answer.ToArray()[4..6]);
        Assert.Contains("it speaks version 1 and this program version 2", Encoding.UTF8.GetString(answer.ToArray()), StringComparison.Ordinal);
    }

    private static byte[] Frame(byte[] body)
    {
        byte[] frame = [0, 0, 0, 0, .. body];
        BinaryPrimitives.WriteInt32LittleEndian(frame, body.Length);
        return frame;
    }

    private static async Task<byte[]> FrameAsync(RegisterRequest request)
    {
        var stream = new MemoryStream();
        await FrameStream.WriteAsync(stream, new RequestFrame("C", Peer.Node, request), RegisterJson.Default.RequestFrame, default);
        return stream.ToArray();
    }

    private static async Task<RequestFrame> ReadAsync(byte[] frame) =>
        (await FrameStream.ReadAsync(new MemoryStream(frame), RegisterJson.Default.RequestFrame, TimeSpan.FromMinutes(1), default))!;

    private static RegisterVotes Votes()
    {
        var row = new MembershipRow("S9", "1", 3, "A", "host", "role", 5, 6, 7, 8, 9, [new SiloTime("S1", 3)]);
        var state = RegisterState.Genesis(Peer) with
        {
            Rows = RegisterState.Genesis(Peer).Rows.Add("S9", row).Add("S8", row with { Silo = "S8", RoleName = null, Suspects = null }),
            Recent = [1, -2],
        };
        return RegisterVotes.Bootstrap(Peer, "C", "name") with { Promised = new Ballot(7, Peer.Node), Accepted = state };
    }
}
