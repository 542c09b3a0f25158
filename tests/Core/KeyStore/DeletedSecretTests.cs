using CsCheck;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Compares the secrets that the history or the versions show with a model that remembers every value.</summary>
public sealed class DeletedSecretTests
{
    private const string Plaintext = "text";
    private const string Ciphertext = "doozer:jwe:AAAA";
    private static readonly string[] Files = ["/config/a/x", "/config/a/y", "/config/ab"];
    private static readonly string?[] Values = [null, Plaintext, Ciphertext];

    [Theory]
    [InlineData(2)]
    [InlineData(1000)]
    public void Find_GeneratedChanges_ReturnsTheFilesThatWouldReturnAsPlaintext(int history)
    {
        Gen.Select(Gen.Int[0, 2], Gen.Int[0, 2], (file, value) => (Path: Files[file], Value: Values[value])).Array[1, 15].Seeded()
            .Sample(changes =>
            {
                var machine = NewMachine(history);
                machine.Apply(Set("/ctl/node/A/format", "8"), Set("/ctl/node/A/addr"), ControlFiles.VersionConfiguration());
                var start = machine.Current.Revision.Value;
                foreach (var (path, value) in changes)
                {
                    machine.Apply(value is null ? Delete(path) : Set(path, value));
                }

                for (var count = 0; count <= changes.Length; count++)
                {
                    var expected = Files[..2].Where(file => Last(changes[..count], file) == Plaintext
                        && Last(changes, file) is null
                        && Last(changes.Where(change => change.Value is not null), file) == Ciphertext);

                    var found = DeletedSecrets.Find(machine.History, machine.Current, ["/config/a"], new(start + count));

                    Assert.Equal(expected, found.Order(StringComparer.Ordinal));
                }
            });
    }

    private static string? Last(IEnumerable<(string Path, string? Value)> changes, string file) =>
        changes.LastOrDefault(change => change.Path == file).Value;
}
