using System.Text.Json;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Translates a plan into the command line and the variables of its host.</summary>
internal static class NodeCommand
{
    /// <summary>Gets this assembly's executable, which runs the <see cref="DrillApplication"/>.</summary>
    public static string Application { get; } = Path.ChangeExtension(typeof(NodeCommand).Assembly.Location, null);

    public static string[] ArgumentsOf(NodePlan plan)
    {
        if (!plan.IsDoozerd)
        {
            return [DrillApplication.Command, JsonSerializer.Serialize(plan)];
        }

        string[] flags = plan.ReplacesDamaged ? ["--replace-damaged"] : [];
        return
        [
            .. LocationOf(plan), "-w", plan.HasWeb ? plan.Web : "false", .. flags, .. Option("--voters", plan.Voters),
            .. Option("--timeout", plan.VoterTimeoutSeconds), .. Option("--election-timeout", plan.ElectionTimeoutMs),
            .. Option("--zone", plan.Zone), .. Option("--history", plan.History),
        ];
    }

    /// <summary>Returns the options by which doozerd finds a node's data and cluster, also to recover or restore it.</summary>
    public static string[] LocationOf(NodePlan plan)
    {
        if (plan.IsDoozerd)
        {
            var peers = plan.Peers.SequenceEqual([plan.Address]) ? [] : plan.Peers;
            var stores = plan.OtherStores is [] ? null : string.Join(',', plan.OtherStores.Prepend(NodePlan.DefaultStore));
            var attach = peers.SelectMany(peer => Option("-a", peer));
            string[] temporary = plan.Host.StartsWith("127.", StringComparison.Ordinal) ? [] : ["--temporary"];
            return ["-l", plan.Address, "-d", plan.Data, .. attach, .. Option("--stores", stores), .. temporary];
        }

        if (plan.Hosts.HasFlag(Hosts.Embedded))
        {
            // doozerd reads the silo's variables.
            return [];
        }

        if (plan.Table is not null)
        {
            return ["-d", plan.Data, "--external-membership"];
        }

        return
        [
            "-d", plan.Data, "--silo", NodePlan.RegisterOf(plan.Address),
            "--silos", string.Join(',', plan.Peers.Select(NodePlan.RegisterOf)),
            .. Option("--membership-data", plan.RegisterData),
        ];
    }

    public static Dictionary<string, string> VariablesOf(NodePlan plan)
    {
        if (plan.IsDoozerd)
        {
            // The networks of the drills are trusted.
            return plan.Hosts.HasFlag(Hosts.Secret) ? [] : new() { ["DOOZER_INSECURE"] = "true" };
        }

        // The silos share the processors, so none may spend them on profiling.
        Dictionary<string, string> variables = new() { ["DOTNET_TieredPGO"] = "0" };

        // The data may be on a volatile disk. Released applications reject the setting Temporary, and a restore reads its own.
        variables["DOTNET_ENVIRONMENT"] = "Development";
        variables["DOOZER_TEMPORARY"] = "true";
        if (plan.Hosts.HasFlag(Hosts.Embedded) && plan.Role is Role.Storage or Role.Routing)
        {
            Set("Address", plan.Address);
            Set("Peers", string.Join(',', plan.Peers));
            Set("DataDirectory", plan.Data, isSet: plan.Role == Role.Storage);
            Set("ReplaceDamaged", "true", isSet: plan.ReplacesDamaged && plan.Role == Role.Storage);
            Set("EncryptState", "true", isSet: plan.Hosts.HasFlag(Hosts.Encryption));
        }

        return variables;

        void Set(string setting, string value, bool isSet = true)
        {
            if (isSet)
            {
                variables[$"Orleans__Doozer__{setting}"] = value;
            }
        }
    }

    private static string[] Option(string name, object? value) => value is null ? [] : [name, $"{value}"];
}
