using CsCheck;
using Google.Protobuf;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore.Protocol;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>
/// Any decodable command can enter the log, whatever its sender and without passing request validation. A command that made the
/// state machine throw would crash every node, and again on each restart.
/// </summary>
public sealed class AnyCommandTests
{
    private const long Edge = long.MaxValue;

    private static readonly string[] Paths =
    [
        "", "/", "//", "a", "/a", "/a/b", "/a/b/c", "/a/", "/a\0", "/é", new('/', 3000), "/" + new string('x', 70_000), "/ctl", "/ctl/", "/ctl/cal", "/ctl/cal/0",
        "/ctl/cal/0/x", "/ctl/name", "/ctl/ns", "/ctl/ns/x", "/ctl/ns//", "/ctl/node", "/ctl/node/", "/ctl/node/A", "/ctl/node/A/addr", "/ctl/node/B/addr",
        "/ctl/lease", "/ctl/lease/", "/ctl/lease/0000000000000001", "/ctl/lease/0000000000000002", "/ctl/lease/x", "/ctl/lease/0000000000000001/x",
    ];

    private static readonly string[] Values = ["", "A", "B", "5000", "-1", "99999999999999999999", "\u0000\uffff", new('v', 2000)];

    private static readonly Gen<long> Numbers = Gen.OneOf(Gen.Long[-3, 5], OneOf(Edge, -Edge, long.MinValue, int.MaxValue, int.MinValue));

    private static readonly Gen<DoozerWrite> Writes = Gen.Select(
        Gen.Int[0, 3], OneOf(Paths), OneOf(Values), Numbers,
        (kind, path, value, lease) => new DoozerWrite((WriteKind)kind, path, System.Text.Encoding.UTF8.GetBytes(value), new(lease)));

    private static readonly Gen<DoozerCompare> Compares = Gen.Select(
        Gen.Int[0, 4], OneOf(Paths), Numbers, OneOf(Values), Numbers,
        (kind, path, revision, value, lease) =>
            new DoozerCompare(path, (CompareKind)kind, new(revision), System.Text.Encoding.UTF8.GetBytes(value), new(lease)));

    private static readonly Gen<Command> All = Gen.Select(
        Gen.Bool, Numbers, Numbers, Compares.Array[0, 2], Writes.Array[0, 3], Writes.Array[0, 2],
        (byNode, sequence, since, compares, then, otherwise) =>
            new Command(byNode ? null : new RequestId(Commands.Client, sequence, since), new DoozerTransaction(compares, then, otherwise)));

    /// <summary>Generates encoded commands with some bytes mutated.</summary>
    private static readonly Gen<byte[]> Mangled = Gen.Select(All, Gen.Select(Gen.Int[0, 1000], Gen.Byte).Array[0, 3], (command, changes) =>
    {
        var bytes = CommandCodec.Encode(command);
        foreach (var (place, value) in changes)
        {
            bytes[place % bytes.Length] = value;
        }

        return bytes;
    });

    [Fact]
    public void Apply_AnyDecodableCommand_IsTheSameOnEachNodeAndAfterARestart() => Mangled.Array[1, 30].Seeded().Sample(
        commands =>
        {
            var (machine, other) = (NewMachine(), NewMachine());
            foreach (var command in commands)
            {
                if (CommandCodec.TryDecode(command, out var decoded))
                {
                    // One node decoded the command on arrival; the other reads it from its journal.
                    var batch = BatchCodec.Encode([command]);
                    Assert.Equal(machine.Apply(machine.Applied.Next, batch, [decoded]), other.Apply(other.Applied.Next, batch));
                    _ = ControlFiles.Voters(machine.Current);
                    _ = ControlFiles.Nodes(machine.Current);
                }
            }

            Assert.Equal((machine.ChainHash, machine.Current.Show()), (other.ChainHash, other.Current.Show()));
            Assert.Equal(machine.Current.Show(), Commands.Reload(machine, machine.Applied).Current.Show());
        },
        iter: 1_000);

    [Fact]
    public void Decode_AnyEncodedCommand_KeepsEveryField() => All.Seeded().Sample(
        command =>
        {
            var adds = command.Transaction with { Else = [new(WriteKind.Add, "/count", "1"u8.ToArray())] };
            Command[] formats = [command, command with { Author = "ann" }, command with { Transaction = adds }];
            Assert.All(
                formats.Select(CommandCodec.Encode), bytes => Assert.Equal(bytes, CommandCodec.Encode(CommandCodec.Decode(bytes))));
        },
        iter: 1_000);

    // Released nodes use the generated parser, and must be able to apply whatever a new leader admits.
    [Fact]
    public void TryDecode_MangledCommand_AcceptsOnlyWhatTheGeneratedParserReadsWhole() => Mangled.Seeded().Sample(
        bytes =>
        {
            if (CommandCodec.TryDecode(bytes, out var decoded) && !decoded.IsLegacy)
            {
                Assert.Equal(bytes, CommandMessage.Parser.WithDiscardUnknownFields(true).ParseFrom(bytes).ToByteArray());
            }
        },
        iter: 10_000);

    private static StateMachine NewMachine() => Commands.NewMachine(history: 50, requests: 5);

    private static Gen<T> OneOf<T>(params T[] all) => Gen.Int[0, all.Length - 1].Select(i => all[i]);
}
