using System.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Embedded;
using Orleans.Doozer.Security;

namespace Doozer.Silo;

/// <summary>Gives a restore or a recovery the directory, addresses and credentials that <c>UseEmbeddedDoozer</c> uses.</summary>
/// <param name="result">The command line, which overrides the application's settings.</param>
/// <param name="variables">All environment variables.</param>
/// <param name="report">Receives the messages for the operator.</param>
internal sealed class ApplicationSettings(ParseResult result, IConfiguration variables, Action<string> report)
{
    public static readonly Option<string> SettingsFile = new("--settings")
    {
        Description = "For UseEmbeddedDoozer: the application's appsettings.json. As in the application, "
            + "appsettings.ENVIRONMENT.json and variables such as Orleans__Doozer__Peers override it.",
        HelpName = "file",
    };

    public static readonly Option<string> Section = new("--section")
    {
        Description = $"For UseEmbeddedDoozer: the name of its configuration section. [default: {DefaultSection}]",
        HelpName = "name",
    };

    private const string DefaultSection = "Orleans:Doozer";
    private static readonly string[] NodeOptions = ["-l", "--advertise", "-a", "-b"];
    private static readonly Setting[] NodeKeys =
        [Setting.Listen, Setting.Advertise, Setting.Attach, Setting.BootUri, Setting.Data];

    /// <summary>Applies the application's settings, if there are any and the command describes no other node.</summary>
    /// <exception cref="SettingsException">The options conflict, or the settings are not those of a storage silo.</exception>
    /// <exception cref="OrleansConfigurationException">The silo would reject its settings.</exception>
    public SiloSettings ApplyTo(SiloSettings settings, ExternalSettings external)
    {
        var hasNodeOptions = settings.Embedded is not null
            || Array.Exists(NodeOptions, name => result.GetResult(FindOption(name)) is { Implicit: false });
        if ((result.GetValue(SettingsFile) ?? result.GetValue(Section)) is not null)
        {
            if (hasNodeOptions)
            {
                throw new SettingsException("--settings and --section exclude --silo, --silos, --external-membership, "
                    + $"{string.Join(", ", NodeOptions)}; describe the node in one way");
            }

            return Read(settings);
        }

        if (!variables.GetSection(DefaultSection).Exists())
        {
            return settings;
        }

        // A command that describes its node keeps its meaning, because earlier versions did not read them.
        if (hasNodeOptions || NamesAnotherDirectory() || Array.Exists(NodeKeys, key => external[key] is not null))
        {
            report("warning: the Orleans__Doozer__ variables are not used, because doozerd's own options describe the node; "
                + $"to use the variables, omit the addresses and add --section {DefaultSection}");
            return settings;
        }

        return Read(settings);
    }

    private static string? FindAbsoluteDirectory(SiloSection section)
    {
        var directory = SettingText.Unquote(section.DataDirectory ?? "");
        return Path.IsPathFullyQualified(directory) ? directory : null;
    }

    private bool NamesAnotherDirectory() => Given("-d") is { } given
        && FindAbsoluteDirectory(new(variables, DefaultSection)) is { } own
        && Path.GetRelativePath(own, given) != ".";

    private SiloSettings Read(SiloSettings settings)
    {
        var file = FindFile();
        var section = new SiloSection(ReadConfiguration(file), result.GetValue(Section) ?? DefaultSection);
        if (Given("-d") is { } directory)
        {
            section.Find(nameof(section.DataDirectory)).Value = Path.GetFullPath(directory);
        }

        var plan = CreatePlan(section, file?.DirectoryName);
        settings = settings with
        {
            DataDirectory = plan.DataDirectory,
            ClusterName = Given("-c") ?? section.Configuration["Orleans:ClusterId"] ?? new DoozerOptions().ClusterName,
            Identity = plan.Identity,
            Embedded = new(plan.Self.Register, section.Peers.ConvertAll(peer => peer.Register)),
            Warnings = [.. DoubtfulSettings.Find(section), .. plan.Doubts],
        };
        report($"using the application's settings: Address {plan.Self}, Peers [{string.Join(", ", section.Peers)}], "
            + $"DataDirectory {plan.DataDirectory}, ClusterId {settings.ClusterName}");
        foreach (var warning in plan.Warnings.Concat(settings.Warnings))
        {
            report($"warning: {warning}");
        }

        return settings;
    }

    // The application's working directory is unknown, and that of this command must not choose the data directory.
    private SiloPlan CreatePlan(SiloSection section, string? contentRoot)
    {
        var machine = Machine.Read(contentRoot) with { Credentials = ReadCredentials() };
        var plan = SiloPlan.Create(section, machine with { WorkingDirectory = contentRoot ?? machine.WorkingDirectory });
        var setting = section.PathOf(nameof(section.DataDirectory));
        if (section.DataDirectory is null)
        {
            throw new SettingsException($"{setting} is not set; give this command the variables and the --settings of a "
                + "storage silo, or name its directory with -d");
        }

        if (contentRoot is null && FindAbsoluteDirectory(section) is null)
        {
            throw new SettingsException($"{setting} is relative to the application's content root, which is unknown; "
                + "name the appsettings.json there with --settings, or the data directory with -d");
        }

        return plan;
    }

    private FileInfo? FindFile() => result.GetValue(SettingsFile) switch
    {
        null => null,
        var file when File.Exists(file) => new(file),
        var file => throw new SettingsException($"--settings: there is no file '{file}'; name the silo's appsettings.json"),
    };

    private IConfigurationRoot ReadConfiguration(FileInfo? file)
    {
        var sources = new ConfigurationBuilder();
        if (file is not null)
        {
            var environment = variables["DOTNET_ENVIRONMENT"] ?? variables["ASPNETCORE_ENVIRONMENT"] ?? Environments.Production;
            Add(SiloConfiguration.ReadFile(file.DirectoryName!, file.Name));
            Add(SiloConfiguration.ReadFile(file.DirectoryName!, Path.ChangeExtension(file.Name, $"{environment}.json")));
        }

        Add(variables);
        return sources.Build();

        // AddConfiguration would hide empty values, which the silo rejects.
        void Add(IConfiguration source) =>
            sources.AddInMemoryCollection(source.AsEnumerable().Where(entry => entry.Value is not null));
    }

    private IdentitySettings ReadCredentials()
    {
        var environment = IdentitySettings.FromEnvironment(name => variables[name]);
        return environment with
        {
            SecretFile = Given("--secret-file") ?? environment.SecretFile,
            Authority = Given("--tlsca") ?? environment.Authority,
            Certificate = Given("--tlscert") ?? environment.Certificate,
            Key = Given("--tlskey") ?? environment.Key,
            Name = Given("--tlsname") ?? environment.Name,
        };
    }

    private string? Given(string name) => result.GetValue((Option<string>)FindOption(name));

    private Option FindOption(string name) => result.RootCommandResult.Command.Options.Single(option => option.Name == name);
}
