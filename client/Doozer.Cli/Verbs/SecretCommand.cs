using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer secret</c></summary>
internal sealed class SecretCommand : Verb
{
    private static readonly VerbOption<bool> ForValues = VerbOption.Flag("--encryption-key");
    private static readonly VerbOption<bool> KeyIds = VerbOption.Flag("--key-ids");

    internal override string Name => "secret";

    internal override string Summary => "generate a cluster secret or an encryption key";

    internal override string Details => """
        Prints a new random secret, without contacting a cluster. On all nodes and clients,
        set DOOZER_SECRET to it, or DOOZER_SECRET_FILE to a file that contains it. The cluster
        then rejects unauthenticated connections and encrypts its traffic. The web UI stays
        on plain HTTP while it listens on a loopback address.

        To rotate the secret without a restart, use a file with one secret per line on each
        node and client. The first secret is presented to peers, and all are accepted. A
        changed file is reloaded within a second. Complete each step on every machine, and
        wait for the reload, before you begin the next:

          1. Add the new secret as the second line. 'doozer status' now lists the access
             tokens that depend on the old secret; renew them ('doozer help access').
          2. Move the new secret to the first line.
          3. Delete the old secret. This closes the connections and web UI sessions that
             authenticated with it.

          --encryption-key  print a key for encrypted values instead ('doozer help encrypt')
          --key-ids         print the IDs of the encryption keys in the environment instead, in
                            their order; an application logs the same IDs

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [ForValues, KeyIds];

    internal override Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        SessionFactory.RequireOpenSsl();
        if (context.Get(KeyIds))
        {
            PrintKeyIds(context);
            return Task.FromResult(ExitCode.Success);
        }

        string secret = context.Get(ForValues) ? EncryptionKeys.Generate() : ClusterSecret.Create();
        context.Output.Write(secret + "\n");
        return Task.FromResult(ExitCode.Success);
    }

    private void PrintKeyIds(VerbContext context)
    {
        if (context.Get(ForValues))
        {
            throw new UsageException($"{Name}: --key-ids generates no key; use only one of the options", Name);
        }

        context.Codec.RequireFirstKey();
        context.Output.Write(EncryptionKeys.Describe(context.Codec.LoadKeys()) + "\n");
    }
}
