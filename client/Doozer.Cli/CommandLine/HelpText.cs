using System.Text;

namespace Doozer.Cli.CommandLine;

/// <summary>The output of <c>doozer -h</c> and <c>doozer help</c>.</summary>
internal static class HelpText
{
    /// <summary>Returns the help for a verb, or the overview if the verb is null.</summary>
    internal static string For(Verb? verb, IReadOnlyList<Verb> verbs) => verb is null
        ? Overview(verbs)
        : $"Usage: doozer [options] {verb.Usage}\n\n{verb.Details}";

    private static string Overview(IReadOnlyList<Verb> verbs)
    {
        var text = new StringBuilder("""
            Usage: doozer [options] <command> [options] [arguments]

            Reads, writes and watches the files of a Doozer cluster. A file is a key and its value.

            """);
        AppendGroup(text, verbs, "Read, write and watch files", "get put ls rm watch wait find stat rev touch");
        AppendGroup(text, verbs, "Write conditionally", "add set del txn");
        AppendGroup(text, verbs, "Use locks, elections and jobs", "lock locks elect leader job jobs lease");
        AppendGroup(text, verbs, "Manage settings and their history", "import export log rollback versions");
        AppendGroup(text, verbs, "Operate the cluster", "status members streams nop self bench");
        AppendGroup(text, verbs, "Back up, inspect and clean up data", "backup dump load grain du delall");
        AppendGroup(text, verbs, "Control access and encrypt values", "secret access encrypt");
        AppendGroup(text, verbs, "Get help", "help completion");
        text.Append("""

            Options, before or after the command:
              -a URI   the cluster to use (default doozer:?ca=127.0.0.1:8046)
              -b URI   the boot cluster, which resolves a cluster name (cn=) in -a to addresses
              --store NAME
                       the store to use, if the cluster has several
              -r REV   get, stat, ls, find, dump, export, backup: read at this revision;
                       wait, watch: start at this revision
              -t TIME  or --timeout TIME, an overall timeout such as 1m30s (default: none, but a
                       command fails after 30s without a response). For wait, lock and elect: how
                       long to wait; for status: the timeout for each node, or for all of --wait;
                       for members: how long to wait for the change to take effect
              -h       print this help, or the help for the command
              -v       print the version

            Environment:
              DOOZER_URI       the default for -a
              DOOZER_BOOT_URI  the default for -b
              DOOZER_SECRET    the cluster secret; or DOOZER_SECRET_FILE, a file that contains it
              DOOZER_TOKEN     an access token to use instead of the secret ('doozer help access');
                               or DOOZER_TOKEN_FILE, a file that contains it
              DOOZER_TLSCA     for mTLS, the CA certificate file; DOOZER_TLSCERT and DOOZER_TLSKEY
                               are the client's certificate and key files
              DOOZER_ENCRYPTION_KEY
                               the keys of encrypted values ('doozer help encrypt'); or
                               DOOZER_ENCRYPTION_KEY_FILE, a file that contains them

            Write a duration like 250ms, 1h30m or 2d, and a size like 512KiB, 8MiB or 1GB.

            A URI lists nodes of the cluster: doozer:?ca=host1&ca=host2:8046
            If the nodes use DOOZER_RWSECRET or DOOZER_ROSECRET, append it: &sk=secret
            One node is enough. With several, the command still works when one of them is down.

            Exit codes: 0 success, 1 a revision or condition did not match, 2 any other failure,
            3 not found (get, ls, rm and others). For lock and elect, see 'doozer help lock'.

            """);
        return text.ToString();
    }

    private static void AppendGroup(StringBuilder text, IReadOnlyList<Verb> verbs, string title, string names)
    {
        string[] members = names.Split(' ');
        int width = members.Max(name => Find(name).Usage.Length);
        text.Append('\n').Append(title).Append(":\n");
        foreach (string name in members)
        {
            Verb verb = Find(name);
            text.Append("  ").Append(verb.Usage.PadRight(width)).Append("  ").Append(verb.Summary).Append('\n');
        }

        Verb Find(string name) => verbs.First(verb => verb.Name == name);
    }
}
