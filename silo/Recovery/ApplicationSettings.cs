using System.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Embedded;
using Orleans.Doozer.Security;
using static Doozer.Silo.RecoveryCommandLine;

namespace Doozer.Silo;

/// <summary>Gives a command the directory, addresses and credentials that <c>UseEmbeddedDoozer</c> uses.</summary>
/// <param name="result">The command line, which overrides the application's settings.</param>
/// <param name="variables">All environment variables.</param>
/// <param name="workingDirectory">The directory in which the command runs.</param>
/// <param name="report">Receives the messages for the operator.</param>
internal sealed class ApplicationSettings(
    ParseResult result, IConfiguration variables, string workingDirectory, Action<string> report)
{
    private static readonly Setting[] Addresses = [Setting.Listen, Setting.Advertise, Setting.Peers, Setting.BootUri];

    private string SectionName => result.GetValue(Section) ?? DefaultSection;

    private string EnvironmentName
    {
        get
        {
            if (Path.GetFileName(result.GetValue(SettingsFile))?.Split('.') is [var name, var environment, _]
                && name.Equals("appsettings", StringComparison.OrdinalIgnoreCase))
            {
                return environment;
            }

            return variables["DOTNET_ENVIRONMENT"] ?? variables["ASPNETCORE_ENVIRONMENT"] ?? Environments.Production;
        }
    }

    /// <summary>Applies the application's settings, if there are any and the command describes no other node.</summary>
    /// <exception cref="SettingsException">The options conflict, or the settings are not those of a storage silo.</exception>
    /// <exception cref="OrleansConfigurationException">The silo would reject its settings.</exception>
    public async Task<SiloSettings> ApplyAsync(
        SiloSettings settings, ExternalSettings external, CancellationToken cancellationToken)
    {
        WarnAboutUnreadFile();
        settings = settings with
        {
            IsDevelopment = EnvironmentName.Equals(Environments.Development, StringComparison.OrdinalIgnoreCase),
        };
        var hasNodeOptions = settings.Embedded is not null || Array.Exists(Addresses, setting => Given(setting) is not null);
        if (NamesSilo(result))
        {
            if (hasNodeOptions)
            {
                throw new SettingsException("--settings and --section exclude --silo, --silos, --external-membership, "
                    + $"{string.Join(", ", Addresses.Select(setting => setting.Option))}; describe the node in one way");
            }

            var named = ReadSilo();
            settings = Apply(settings, named);
            return settings.IsOffline
                ? settings
                : await StoppedSilo.TakePlaceAsync(settings, named.Settings, named.Plan, cancellationToken);
        }

        if (!variables.GetSection(DefaultSection).Exists())
        {
            return settings;
        }

        // A command that describes its node keeps its meaning, because earlier versions did not read them.
        var isRestore = settings.Restore is not null;
        var hasNodeKeys = Addresses.Append(Setting.DataDirectory).Any(setting => external[setting] is not null);
        if (hasNodeOptions || NamesAnotherDirectory(isRestore) || hasNodeKeys)
        {
            report("warning: the Orleans__Doozer__ variables are not used, because doozerd's own options describe the node; "
                + $"to use the variables, omit the addresses and add --section {DefaultSection}");
            return settings;
        }

        var silo = ReadSilo();
        if (isRestore && Given(Setting.DataDirectory) is not null
            && await StoppedSilo.IsRunningAsync(silo.Plan.Self, settings, cancellationToken))
        {
            report($"warning: the Orleans__Doozer__ variables are not used, because a silo is running at {silo.Plan.Self}; "
                + "to restore that silo, stop all silos first");
            return settings;
        }

        return Apply(settings, silo);
    }

    private void WarnAboutUnreadFile()
    {
        if (result.GetValue(SettingsFile) is null
            && SiloConfiguration.ReadFile(workingDirectory).GetSection(SectionName).Exists())
        {
            var file = Path.Combine(workingDirectory, SiloConfiguration.FileName);
            report($"warning: the section {SectionName} of {file} is not used; "
                + $"to act on that silo, add --settings {ShellWord.Quote(file)}");
        }
    }

    private bool NamesAnotherDirectory(bool isRestore)
    {
        if (Given(Setting.DataDirectory) is not { } given
            || new SiloSection(variables, DefaultSection).DataDirectory is not { } written)
        {
            return false;
        }

        var own = SettingText.Unquote(written);
        var target = Path.TrimEndingDirectorySeparator(Path.GetFullPath(given, workingDirectory));
        if (Path.GetRelativePath(Path.GetFullPath(own, workingDirectory), target) == ".")
        {
            return false;
        }

        if (Path.IsPathFullyQualified(own))
        {
            return true;
        }

        // The content root is unknown, so any directory that ends with the relative path may be the silo's.
        var root = Path.GetPathRoot(target)!;
        var ending = Path.GetRelativePath(root, Path.TrimEndingDirectorySeparator(Path.GetFullPath(own, root)));
        return isRestore && !target.EndsWith(Path.DirectorySeparatorChar + ending, StringComparison.OrdinalIgnoreCase);
    }

    private DescribedSilo ReadSilo()
    {
        var file = FindFile();
        var files = ListFiles(file).Where(File.Exists).ToList();
        var section = new SiloSection(ReadConfiguration(files), SectionName);
        if (Given(Setting.DataDirectory) is { } directory)
        {
            var path = section.Reader.Find(Setting.DataDirectory)?.Path ?? section.PathOf(Setting.DataDirectory);
            section.Configuration[path] = Path.GetFullPath(directory);
        }

        var source = $"the section {SectionName} of {string.Join(", ", files.Append("the environment variables"))}";
        return new(section, CreatePlan(section, file?.DirectoryName), source);
    }

    private SiloSettings Apply(SiloSettings settings, DescribedSilo silo)
    {
        var section = silo.Settings;
        var plan = silo.Plan;
        settings = settings with
        {
            Source = silo.Source,
            DataDirectory = plan.DataDirectory,
            ClusterName = Given(Setting.Cluster)
                ?? section.Configuration["Orleans:ClusterId"] ?? new DoozerOptions().ClusterName,
            OrleansIdentity = plan.Identity is { AsksOthers: true } ? plan.Identity : null,
            Embedded = new(plan.Self.Register, section.Peers.ConvertAll(peer => peer.Register)) { ListSetting = "Peers" },
            IsTemporary = settings.IsTemporary || section.Temporary,
            Warnings = [.. DoubtfulSettings.RequireNoFatal(section, variables), .. plan.Doubts],
            FatalWarnings = [],
        };
        report($"using the application's settings: Address {plan.Self}, Peers [{string.Join(", ", section.Peers)}]");

        // A node that serves prints the warnings of its settings itself.
        foreach (var warning in plan.Warnings.Concat(settings.IsOffline ? settings.Warnings : []))
        {
            report($"warning: {warning}");
        }

        return settings;
    }

    // The application's working directory is unknown, and that of this command must not choose the data directory.
    private SiloPlan CreatePlan(SiloSection section, string? contentRoot)
    {
        var machine = Machine.Read(contentRoot) with { Credentials = ReadCredentials(), Variables = variables };
        var plan = SiloPlan.Create(section, machine with { WorkingDirectory = contentRoot ?? machine.WorkingDirectory });
        var setting = section.PathOf(Setting.DataDirectory);
        if (section.DataDirectory is null)
        {
            var cause = plan.DataDirectory is null ? ", so these settings describe a routing silo, which has no data" : "";
            throw new SettingsException($"{setting} is not set{cause}; give this command the variables and the --settings of a "
                + "storage silo, or name its directory with -d");
        }

        if (contentRoot is null && !Path.IsPathFullyQualified(SettingText.Unquote(section.DataDirectory)))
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

    /// <summary>Lists the files that the application would read with this one. Later files override earlier ones.</summary>
    private IEnumerable<string> ListFiles(FileInfo? file)
    {
        if (file is null)
        {
            yield break;
        }

        if (file.Name.ToUpperInvariant().Split('.') is ["APPSETTINGS", _, .., "JSON"])
        {
            yield return Path.Combine(file.DirectoryName!, SiloConfiguration.FileName);
        }

        yield return file.FullName;
        yield return Path.ChangeExtension(file.FullName, $"{EnvironmentName}.json");
    }

    // The files keep their own providers, so that an empty value or a null overrides an earlier file, as in the application.
    private ConfigurationRoot ReadConfiguration(List<string> files)
    {
        var sources = files.Select(file => SiloConfiguration.ReadFile(Path.GetDirectoryName(file)!, Path.GetFileName(file)));
        var values = variables.AsEnumerable().Where(entry => entry.Value is not null);
        var environment = new ConfigurationBuilder().AddInMemoryCollection(values).Build();
        return new([.. sources.Append(environment).SelectMany(source => source.Providers)]);
    }

    private IdentitySettings ReadCredentials()
    {
        var environment = IdentitySettings.FromEnvironment(name => variables[name]);
        return environment with
        {
            SecretFile = Given(Setting.SecretFile) ?? environment.SecretFile,
            Authority = Given(Setting.TlsCa) ?? environment.Authority,
            Certificate = Given(Setting.TlsCertificate) ?? environment.Certificate,
            Key = Given(Setting.TlsKey) ?? environment.Key,
            Name = Given(Setting.TlsName) ?? environment.Name,
        };
    }

    private string? Given(Setting setting) => result.ValuesOf(setting)?[0];

    private sealed record DescribedSilo(SiloSection Settings, SiloPlan Plan, string Source);
}
