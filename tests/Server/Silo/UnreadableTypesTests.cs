using Doozer.Silo.Native;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Serialization.TypeSystem;

namespace Doozer.Silo.Tests;

public sealed class UnreadableTypesTests
{
    [Fact]
    public void TryParse_ManyLongUnknownNames_SkipsAndLogsABoundedNumber()
    {
        using var log = new LogLines();
        using var services = new ServiceCollection().BuildServiceProvider();
        var types = new UnreadableTypes(new CachedTypeResolver(), services, new Logger<UnreadableTypes>(log));
        var names = Enumerable.Range(0, UnreadableTypes.MaxTypes + 10).Select(i => $"Type{i}{new string('x', 900)}").ToList();

        var skipped = names.Count(name => types.TryParse(name, out _));

        Assert.Equal(UnreadableTypes.MaxTypes, skipped);
        Assert.True(types.TryParse(names[0], out _));
        var lines = log.Of(typeof(UnreadableTypes).FullName!).ToList();
        Assert.Equal(UnreadableTypes.MaxTypes + 1, lines.Count);
        Assert.All(lines, line => Assert.InRange(line.Length, 1, 800));
    }
}
