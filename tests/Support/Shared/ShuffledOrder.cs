using Xunit.Abstractions;
using Xunit.Sdk;

namespace Orleans.Doozer.Testing;

/// <summary>
/// Orders the collections of an assembly and the tests of a class by <c>DOOZER_TEST_SEED</c>. Other seeds then reveal a test that
/// depends on an earlier one, and the same seed repeats the order.
/// </summary>
public sealed class ShuffledOrder : ITestCaseOrderer, ITestCollectionOrderer
{
    public IEnumerable<TTestCase> OrderTestCases<TTestCase>(IEnumerable<TTestCase> testCases)
        where TTestCase : ITestCase => Shuffle(testCases, test => test.DisplayName);

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        Shuffle(testCollections, collection => collection.DisplayName);

    private static T[] Shuffle<T>(IEnumerable<T> items, Func<T, string> nameOf)
    {
        var sorted = items.OrderBy(nameOf, StringComparer.Ordinal).ToArray();
        new Random((int)SeededProperties.Seed).Shuffle(sorted);
        return sorted;
    }
}
