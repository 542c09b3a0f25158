using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.Embedded;

/// <summary>Finds settings that probably lack their intended effect. The messages omit values, which may be secret.</summary>
internal static class DoubtfulSettings
{
    private const int MaxListedSections = 128;

    // These are doozerd's name for the list, and the key one level too high.
    private static readonly string[] PeerAliases = ["DOOZERATTACH", "ORLEANSDOOZERATTACH", "ORLEANSPEERS"];
    private static readonly string[] OwnPrefixes = ["ORLEANS", "DOOZER"];

    // These decide which store a silo uses.
    private static readonly Setting[] StoreSettings = [Setting.Peers, Setting.Address, Setting.DataDirectory];

    // A silo reads these from the variables of its process, not from its configuration. Users also guess the last name.
    private static readonly (string Key, string Variable)[] ProcessVariables =
    [
        .. Setting.Credentials.Select(setting => (setting.Key!, setting.Variable)),
        ("EncryptionKey", "DOOZER_ENCRYPTION_KEY"), ("EncryptionKeyFile", "DOOZER_ENCRYPTION_KEY_FILE"),
        ("Password", Setting.Secret.Variable),
    ];

    private static readonly string[] FileVariables =
    [
        Setting.SecretFile.Variable, Setting.TlsCa.Variable, Setting.TlsCertificate.Variable, Setting.TlsKey.Variable,
        "DOOZER_ENCRYPTION_KEY_FILE",
    ];

    /// <summary>Examines the silo's configuration, and the environment variables of its process.</summary>
    public static IEnumerable<Doubt> Find(SiloSection settings, IConfiguration variables)
    {
        var environment = new SiloSection(variables, settings.Name);
        var strays = ListKeys(settings).Concat(ListKeys(environment))
            .Where(entry => !string.IsNullOrEmpty(entry.Value) && !SimilarNames.IsServiceVariable(entry.Path, entry.Value))
            .Where(entry => !entry.Path.StartsWith(settings.PathOf(""), StringComparison.OrdinalIgnoreCase))
            .Select(entry => WithoutIndex(entry.Path))
            .Distinct().Order(StringComparer.Ordinal)
            .Select(path => DescribeStray(settings, path, variables));
        return settings.Reader.FindMistakes().Concat(OfSection(settings, environment)).Concat(strays.OfType<Doubt>());
    }

    /// <summary>Returns the doubts that permit a start.</summary>
    /// <exception cref="OrleansConfigurationException">A doubt is fatal.</exception>
    public static List<string> RequireNoFatal(SiloSection settings, IConfiguration variables)
    {
        var doubts = Find(settings, variables).ToList();
        var texts = doubts.ConvertAll(doubt => doubt.Sentence);
        if (doubts.Exists(doubt => doubt.IsFatal))
        {
            throw new OrleansConfigurationException(
                "UseEmbeddedDoozer: the silo cannot start, because an ignored setting could lose or expose data. "
                + string.Join(' ', texts));
        }

        return texts;
    }

    private static IEnumerable<Doubt> OfSection(SiloSection settings, SiloSection environment)
    {
        if (!string.IsNullOrEmpty(settings.Configuration[settings.Name]))
        {
            yield return new($"The value of {settings.Name} is not read, because it is a section. Set each key separately");
        }

        if (settings.Reader.Find(Setting.Peers) is { } peers)
        {
            var list = new ListSetting(peers);
            if (list.HasConflict && list.IsArrayLast(settings.Configuration))
            {
                yield return new($"The array in {peers.Path} is not read, because a text is set too. Use one form everywhere");
            }

            // "$A,$B" leaves such a list if the second variable is not set.
            if (list.Text.Count == 1 && peers.Value.AsSpan().ContainsAny(',', ';'))
            {
                yield return new($"{peers.Path} has one address, and a separator. List all peers, or remove the separator");
            }
        }

        var unread = environment.Reader.TakeSnapshot().Select(values => values.Key)
            .Except(settings.Reader.TakeSnapshot().Select(values => values.Key), StringComparer.OrdinalIgnoreCase).ToList();
        if (unread.Count > 0)
        {
            yield return new(
                "The host does not read environment variables, so it ignores "
                    + $"{string.Join(", ", unread.Select(settings.VariableOf))}. Create it with Host.CreateDefaultBuilder(args), "
                    + "or add AddEnvironmentVariables() to its configuration before UseOrleans",
                IsFatal: !unread.TrueForAll(SiloSection.IsTuning));
        }
    }

    private static Doubt? DescribeStray(SiloSection settings, string path, IConfiguration variables)
    {
        // The default section may belong to another silo, which the rules for keys consider.
        var isInDefaultSection = path.StartsWith("Orleans:Doozer:", StringComparison.OrdinalIgnoreCase);
        if (!isInDefaultSection && SimilarNames.FindAfterOwnPrefix(path, ProcessVariables, name => name.Key) is (_, { } variable))
        {
            if (FindStray().Value is { } value && IsInEffect(value, variable, settings, variables))
            {
                return null;
            }

            return new(
                $"{path} is not read. Move its value to the environment variable {variable}. If it is not meant for this silo, "
                    + "rename or remove it",
                IsFatal: true);
        }

        if (FindIntended(settings, path) is not { } setting
            || SettingReader.Flatten(FindStray()) == SettingReader.Flatten(settings.Reader.Find(setting)))
        {
            return null;
        }

        var isOwn = SimilarNames.HasOwnPrefix(path)
            || Spelling.Normalize(path).StartsWith(Spelling.Normalize(settings.Name), StringComparison.Ordinal);
        return new($"{path} is not read. Rename it to {settings.NameOf(setting)}, or remove it", isOwn && setting.IsVital);

        IConfigurationSection FindStray() =>
            (settings.Configuration.GetSection(path).Exists() ? settings.Configuration : variables).GetSection(path);
    }

    // The application may have copied a secret into the section, or may load the silo's files with AddKeyPerFile.
    private static bool IsInEffect(string value, string variable, SiloSection settings, IConfiguration variables)
    {
        if (value == FindVariable(variables, variable) || value == settings.Reader.Find(Setting.Secret)?.Value)
        {
            return true;
        }

        return FileVariables.Where(name => name == variable || name == $"{variable}_FILE")
            .Any(name => FindVariable(variables, name) is { } file && IsContentOf(SettingText.Unquote(file), value));
    }

    private static bool IsContentOf(string file, string value)
    {
        try
        {
            return File.Exists(file) && File.ReadAllText(file).Trim() == value.Trim();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The silo cannot use such a file either, so the key is reported.
            return false;
        }
    }

    // A configuration ignores the case of names, but among the operating systems only Windows does so.
    private static string? FindVariable(IConfiguration variables, string name) => OperatingSystem.IsWindows()
        ? variables[name]
        : variables.GetChildren().FirstOrDefault(variable => variable.Key == name)?.Value;

    /// <summary>
    /// Lists the keys in linear time. Listing one section scans the whole configuration, so only a fixed number of sections are
    /// listed: first those with a related name, then the shallowest. In the others, only a nested copy of the section is found.
    /// </summary>
    private static IEnumerable<IConfigurationSection> ListKeys(SiloSection settings)
    {
        var names = settings.Name.Split(':').Select(Spelling.Normalize).Union(OwnPrefixes).ToList();
        var sections = new PriorityQueue<IConfiguration, (bool IsLeaf, int Depth)>([(settings.Configuration, default)]);
        for (var listed = 0; sections.TryDequeue(out var section, out _); listed++)
        {
            var isListed = listed < MaxListedSections;
            foreach (var key in isListed ? section.GetChildren() : LookUpNested(section.GetSection(settings.Name)))
            {
                yield return key;
                if (isListed)
                {
                    var parts = key.Path.Split(':');
                    var isLeaf = !string.IsNullOrEmpty(key.Value) && !IsRelated(key.Key);
                    sections.Enqueue(key, (isLeaf, parts.Any(IsRelated) ? 0 : parts.Length));
                }
            }
        }

        bool IsRelated(string part) => names.Exists(name => Spelling.EditDistance(Spelling.Normalize(part), name) <= 1);
    }

    private static IEnumerable<IConfigurationSection> LookUpNested(IConfiguration section) =>
        StoreSettings.Select(SiloSection.KeyOf).Append($"{Setting.Peers.SiloKey}:0").Select(section.GetSection);

    private static Setting? FindIntended(SiloSection settings, string path)
    {
        var name = Spelling.Normalize(path);
        var section = Spelling.Normalize(settings.Name);
        if (name.StartsWith(section, StringComparison.Ordinal) && FindByKey(name[section.Length..]) is { } misplaced)
        {
            return misplaced;
        }

        var similar = PeerAliases.Contains(name)
            ? Setting.Peers
            : SimilarNames.FindAfterOwnPrefix(name, Setting.OfSilo.Where(setting => setting.IsVital), SiloSection.KeyOf)
                ?? SimilarNames.FindSetting(path, StoreSettings, SiloSection.KeyOf);

        // A name that may belong to another silo or program counts only if this silo lacks the setting.
        var mayBeForeign = section != "ORLEANSDOOZER" || name is "DOOZERATTACH" or "DOOZERDATA" || !HasSimilarPrefix(name);
        return similar is not null && mayBeForeign && settings.Reader.Find(similar) is not null ? null : similar;
    }

    // A missing letter counts twice, because it shifts another one into the prefix.
    private static bool HasSimilarPrefix(string name) => Array.Exists(
        OwnPrefixes, prefix => name.Length > prefix.Length && Spelling.EditDistance(name[..prefix.Length], prefix) <= 2);

    // A leading digit belongs to the name of another section, as in Store2:Peers beside Store:Peers.
    // Applications that size the history in code have their own keys for it, and a wrong size selects no other store.
    private static Setting? FindByKey(string key) => key is [var first, ..] && char.IsLetter(first)
        ? Setting.OfSilo.FirstOrDefault(setting =>
            setting != Setting.HistoryBytes && Spelling.EditDistance(key, Spelling.Normalize(setting.SiloKey!)) <= 1)
        : null;

    private static string WithoutIndex(string path) =>
        ConfigurationPath.GetSectionKey(path).All(char.IsAsciiDigit) ? ConfigurationPath.GetParentPath(path) ?? path : path;
}
